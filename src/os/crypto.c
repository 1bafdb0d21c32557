/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Keys, tags, ids and random numbers by libsodium. Must not log, nor keep a key that is no longer
 * active.
 */
#include "crypto.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <sodium.h>
#include <string.h>
#include <svip/heartbeat.h>

/*
 * The context and the subkey numbers are part of the wire protocols and must not change.
 * CRYPTO_RECORD is the exception: only this host uses it.
 */
static const char context[] = "svip-hb_";
enum { ID = 2, CHANNEL = 4, FINGERPRINT, SUBKEYS }; /* enum crypto_use has subkeys 1 and 3 */

_Static_assert(sizeof(context) - 1 == crypto_kdf_CONTEXTBYTES, "as libsodium wants it");
_Static_assert(SVIP_KEY_LEN == crypto_kdf_KEYBYTES, "the file's key is a master key of crypto_kdf");

static struct {
	int n;
	/* The subkeys of each configured key. Of subkey ID, only the first byte is used. */
	uint8_t key[SET_KEYS_MAX][SUBKEYS][SVIP_KEY_LEN];
} keys;

int
crypto_init(const struct settings *set)
{
	if (sodium_init() == -1)
		return -EIO;
	if (set->keys.n < 1 || set->keys.n > SET_KEYS_MAX)
		return -EINVAL;
	crypto_fini();
	for (int i = 0; i < set->keys.n; i++) {
		for (int k = 1; k < SUBKEYS; k++)
			crypto_kdf_derive_from_key(keys.key[i][k],
			    k == ID ? crypto_kdf_BYTES_MIN : SVIP_KEY_LEN, (uint64_t)k, context,
			    set->keys.key[i].bytes);
	}
	keys.n = set->keys.n;
	return 0;
}

void
crypto_fini(void)
{
	sodium_memzero(&keys, sizeof(keys));
}

uint8_t
crypto_key_id(void)
{
	return keys.key[0][ID][0];
}

static void
tag_of(const uint8_t *bytes, size_t len, const uint8_t key[SVIP_KEY_LEN], uint8_t tag[HB_TAG_LEN])
{
	crypto_generichash(tag, HB_TAG_LEN, bytes, len, key, SVIP_KEY_LEN);
}

size_t
crypto_mac_append(enum crypto_use use, uint8_t *bytes, size_t len)
{
	assert(keys.n > 0);
	tag_of(bytes, len, keys.key[0][use], &bytes[len]);
	return len + HB_TAG_LEN;
}

bool
crypto_mac_verify(enum crypto_use use, const uint8_t *bytes, size_t len)
{
	uint8_t tag[HB_TAG_LEN];

	for (int i = 0; i < keys.n && len >= HB_TAG_LEN; i++) {
		tag_of(bytes, len - HB_TAG_LEN, keys.key[i][use], tag);
		if (sodium_memcmp(tag, &bytes[len - HB_TAG_LEN], HB_TAG_LEN) == 0)
			return true;
	}
	return false;
}

/* ---- the peers' channel ---- */

_Static_assert(CRYPTO_BOX_KEY_LEN == crypto_aead_xchacha20poly1305_ietf_KEYBYTES, "as libsodium");
_Static_assert(CRYPTO_BOX_TAG_LEN == crypto_aead_xchacha20poly1305_ietf_ABYTES, "as libsodium");

bool
crypto_encrypt_keys(
    int key, uint8_t key_id, const uint8_t *said, size_t len, uint8_t out[2][CRYPTO_BOX_KEY_LEN])
{
	if (key >= keys.n || keys.key[key][ID][0] != key_id)
		return false;
	crypto_generichash(
	    out[0], 2 * CRYPTO_BOX_KEY_LEN, said, len, keys.key[key][CHANNEL], SVIP_KEY_LEN);
	return true;
}

static void
nonce_of(uint64_t count, uint8_t nonce[crypto_aead_xchacha20poly1305_ietf_NPUBBYTES])
{
	memset(nonce, 0, crypto_aead_xchacha20poly1305_ietf_NPUBBYTES);
	for (size_t i = 0; i < 8; i++)
		nonce[crypto_aead_xchacha20poly1305_ietf_NPUBBYTES - 1 - i] =
		    (uint8_t)(count >> 8 * i);
}

void
crypto_encrypt(const uint8_t key[CRYPTO_BOX_KEY_LEN], uint64_t count, uint8_t *bytes, size_t len)
{
	uint8_t nonce[crypto_aead_xchacha20poly1305_ietf_NPUBBYTES];

	nonce_of(count, nonce);
	crypto_aead_xchacha20poly1305_ietf_encrypt_detached(
	    bytes, bytes + len, NULL, bytes, len, NULL, 0, NULL, nonce, key);
}

bool
crypto_decrypt(const uint8_t key[CRYPTO_BOX_KEY_LEN], uint64_t count, uint8_t *bytes, size_t len)
{
	uint8_t nonce[crypto_aead_xchacha20poly1305_ietf_NPUBBYTES];

	nonce_of(count, nonce);
	return crypto_aead_xchacha20poly1305_ietf_decrypt_detached(
	           bytes, NULL, bytes, len, bytes + len, NULL, 0, nonce, key) == 0;
}

void
crypto_random(void *out, size_t len)
{
	randombytes_buf(out, len);
}

uint64_t
crypto_sha256_start(const void *secret, size_t len)
{
	uint64_t hash[crypto_hash_sha256_BYTES / sizeof(uint64_t)];

	crypto_hash_sha256((uint8_t *)hash, secret, len);
	return be64toh(hash[0]);
}

const char *
crypto_fingerprint(int key, const void *secret, size_t len, char out[CRYPTO_FINGERPRINT_MAX])
{
	uint8_t hash[crypto_generichash_BYTES_MIN];

	assert(key < keys.n);
	crypto_generichash(
	    hash, sizeof(hash), secret, len, keys.key[key][FINGERPRINT], SVIP_KEY_LEN);
	return sodium_bin2hex(out, CRYPTO_FINGERPRINT_MAX, hash, (CRYPTO_FINGERPRINT_MAX - 1) / 2);
}

/*
 * Computes a true BLAKE2b-64, not a truncated longer hash. libsodium allows that, although it is
 * below crypto_generichash_BYTES_MIN.
 */
static void
hash64(const void *what, size_t len, uint8_t hash[8])
{
	int rc = crypto_generichash(hash, 8, what, len, NULL, 0);

	assert(rc == 0);
}

void
crypto_mark(const uint8_t key[SVIP_KEY_LEN], uint8_t mark[8])
{
	hash64(key, SVIP_KEY_LEN, mark);
}

uint64_t
crypto_id64(const char *text)
{
	uint64_t id;

	hash64(text, strlen(text), (uint8_t *)&id);
	return be64toh(id);
}

uint64_t
crypto_random64(void)
{
	uint64_t v = 0;

	while (v == 0)
		randombytes_buf(&v, sizeof(v));
	return v;
}

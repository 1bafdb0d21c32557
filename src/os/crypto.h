/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Authentication, encryption, hashes and random numbers, with libsodium. Must never reveal any part
 * of a key.
 *
 * Each use has its own subkey, derived from the key file's key by crypto_kdf with the context
 * "svip-hb_". Subkey 1 authenticates heartbeats: the tag is a 32-byte keyed BLAKE2b of all bytes
 * before it. The first byte of subkey 2 is the key id. Subkey 3 authenticates this host's own
 * records, so that no heartbeat can pass for one. Subkey 4 makes the keys of the peer channel, and
 * subkey 5 the fingerprints of secrets.
 */
#ifndef OS_CRYPTO_H
#define OS_CRYPTO_H

#include <svip/settings.h>

/*
 * Replaces the keys with copies of those in the settings. Returns 0, -EINVAL without a key, or -EIO
 * if libsodium cannot start (no source of random numbers). An error changes nothing.
 */
int crypto_init(const struct settings *);
void crypto_fini(void); /* wipes the keys */

/* Returns the id of the key that crypto_mac_append() uses. */
uint8_t crypto_key_id(void);

/* The purpose of an authentication tag. A tag made for one purpose is invalid for any other. */
enum crypto_use {
	SEAL_HEARTBEAT = 1,
	CRYPTO_RECORD = 3, /* a record in the lease state file */
};

/*
 * Appends the authentication tag of the first len bytes; there must be room for HB_TAG_LEN more.
 * Returns the length with the tag.
 */
size_t crypto_mac_append(enum crypto_use, uint8_t *bytes, size_t len);

/*
 * Returns true if the last HB_TAG_LEN of the len bytes are the tag of those before, under one of
 * the keys. Compares in constant time.
 */
bool crypto_mac_verify(enum crypto_use, const uint8_t *bytes, size_t len);

/*
 * crypto_encrypt_keys() derives the two keys of a peer channel connection: first the client's, then
 * the server's. `said` is all that was sent in clear text before, including a fresh nonce from each
 * side. `key` is an index into the settings' keys. Returns false if there is no such key, or its id
 * is not key_id.
 */
enum { CRYPTO_BOX_KEY_LEN = 32, CRYPTO_BOX_TAG_LEN = 16 };
bool crypto_encrypt_keys(
    int key, uint8_t key_id, const uint8_t *said, size_t len, uint8_t keys[2][CRYPTO_BOX_KEY_LEN]);

/*
 * crypto_encrypt() encrypts len bytes in place (XChaCha20-Poly1305) and appends the tag. `count`
 * must never repeat for a key. crypto_decrypt() reverses that. It returns false if the bytes were
 * changed, or the key or count is wrong; the bytes must not be used then.
 */
void crypto_encrypt(
    const uint8_t key[CRYPTO_BOX_KEY_LEN], uint64_t count, uint8_t *bytes, size_t len);
bool crypto_decrypt(
    const uint8_t key[CRYPTO_BOX_KEY_LEN], uint64_t count, uint8_t *bytes, size_t len);

/* Returns the first 8 bytes of the hash by which Redis knows a password. Needs no crypto_init(). */
uint64_t crypto_sha256_start(const void *secret, size_t len);

/* Fills out with random bytes. Needs no crypto_init(). */
void crypto_random(void *out, size_t len);

/*
 * crypto_fingerprint() writes a keyed hash of a secret as 16 hexadecimal digits, and returns out.
 * Nodes can compare these without revealing the secret. `key` is an index into the settings' keys.
 */
enum { CRYPTO_FINGERPRINT_MAX = 17 };
const char *crypto_fingerprint(
    int key, const void *secret, size_t len, char out[CRYPTO_FINGERPRINT_MAX]);

/*
 * Writes an 8-byte BLAKE2b hash that identifies a key without revealing it. Needs no crypto_init().
 */
void crypto_mark(const uint8_t key[SVIP_KEY_LEN], uint8_t mark[8]);

/* Returns a name's id: its unkeyed 8-byte BLAKE2b, big-endian. Needs no crypto_init(). */
uint64_t crypto_id64(const char *text);

/* Returns a random number other than 0. Needs no crypto_init(). */
uint64_t crypto_random64(void);

#endif

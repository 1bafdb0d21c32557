/* SPDX-License-Identifier: BSD-2-Clause */
/* Looks up a MAC address. Call it only when needed, because the list of vendors has 4 MB. */
#include "show.h"

#include <dirent.h>
#include <limits.h>
#include <netinet/in.h> /* before the kernel's headers, for musl */

#include <linux/if_bridge.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "util/text.h"

#define VENDORS "/usr/lib/udev/hwdb.d/20-OUI.hwdb"
#define NET "/sys/class/net"

/* Parses a MAC address. Returns false if it is invalid. */
static bool
read_mac(const char *text, uint8_t mac[6])
{
	return sscanf(text, "%2hhx:%2hhx:%2hhx:%2hhx:%2hhx:%2hhx", &mac[0], &mac[1], &mac[2],
	           &mac[3], &mac[4], &mac[5]) == 6;
}

/*
 * Looks up a MAC's vendor in udev's list, which has lines such as "OUI:525400*", each followed by "
 * ID_OUI_FROM_DATABASE=NAME". The longest matching prefix wins.
 */
const char *
mac_lookup_vendor(FILE *hwdb, const char *mac, char out[WHOSE_MAX])
{
	char line[WHOSE_MAX], digits[13];
	size_t len = 0, best = 0;
	uint8_t m[6];

	out[0] = '\0';
	if (!read_mac(mac, m))
		return out;
	snprintf(
	    digits, sizeof(digits), "%02X%02X%02X%02X%02X%02X", m[0], m[1], m[2], m[3], m[4], m[5]);
	while (fgets(line, sizeof(line), hwdb) != NULL) {
		const char *name = strchr(line, '=');

		line[strcspn(line, "\n")] = '\0';
		if (strncmp(line, "OUI:", 4) == 0) {
			len = strcspn(line + 4, "*");
			if (strncmp(line + 4, digits, len) != 0)
				len = 0;
		} else if (name != NULL && len > best) {
			best = len;
			strcpy(out, name + 1);
		}
	}
	return out;
}

/* Returns the number of the bridge port on which this MAC was last seen, or 0. */
static unsigned
port_number(const char *bridge, const char *mac)
{
	char path[WHOSE_MAX];
	struct __fdb_entry e;
	unsigned number = 0;
	uint8_t m[6];
	FILE *f;

	snprintf(path, sizeof(path), NET "/%s/" SYSFS_BRIDGE_FDB, bridge);
	f = fopen(path, "re");
	if (f == NULL)
		return 0;
	while (read_mac(mac, m) && number == 0 && fread(&e, sizeof(e), 1, f) == 1) {
		if (memcmp(e.mac_addr, m, sizeof(m)) == 0)
			number = e.port_no | (unsigned)e.port_hi << 8;
	}
	fclose(f);
	return number;
}

static bool
port_name(const char *bridge, unsigned number, char name[NAME_MAX + 1])
{
	char path[WHOSE_MAX + NAME_MAX];
	const struct dirent *entry;
	unsigned found = 0;
	DIR *dir;

	snprintf(path, sizeof(path), NET "/%s/" SYSFS_BRIDGE_PORT_SUBDIR, bridge);
	dir = opendir(path);
	while (dir != NULL && number != 0 && found != number && (entry = readdir(dir)) != NULL) {
		FILE *f;

		snprintf(path, sizeof(path), NET "/%s/" SYSFS_BRIDGE_PORT_ATTR "/port_no",
		    entry->d_name);
		f = fopen(path, "re");
		if (f == NULL)
			continue;
		if (fscanf(f, "%x", &found) == 1)
			strcpy(name, entry->d_name);
		fclose(f);
	}
	if (dir != NULL)
		closedir(dir);
	return number != 0 && found == number;
}

const char *
mac_lookup_mac(const char *mac, const char *interface)
{
	char vendor[WHOSE_MAX] = "", port[NAME_MAX + 1];
	FILE *f = fopen(VENDORS, "re");
	const char *whose;

	if (f != NULL) {
		mac_lookup_vendor(f, mac, vendor);
		fclose(f);
	}
	whose = vendor[0] != '\0' ? text_of(", %s", vendor) : "";
	if (port_name(interface, port_number(interface, mac), port))
		whose = text_of("%s, port %s of %s", whose, port, interface);
	return whose;
}

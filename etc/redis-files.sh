# shellcheck shell=bash disable=SC2034,SC2154 # the manual's blocks set and use these variables
# SPDX-License-Identifier: BSD-2-Clause
# Finds the files of this host's Redis, for the blocks in RUNBOOK.md and OPERATE.md that copy, move or
# replace them. It must not change a file of Redis, and must fail unless it is sure which they are.
#
# The function find_files, in shell.sh, reads this file with "set -eu" in force.
# The shell is interactive, so root's aliases apply, such as rm='rm -i' on RHEL.
#
# Given:  R       "redis" or "valkey"
#         live    the answer or the error of CONFIG GET '*'
#         UNIT    optional: the systemd unit that starts Redis
#         COPIES  optional: the directory for copies
#
# Afterwards, the shell is in Redis' directory. It has the functions below, and these variables:
#         unit, copies  UNIT and COPIES, or their defaults
#         dir, dbfilename, appendonly, appendfilename, appenddirname  Redis' settings
#         rdb, aof      patterns for the snapshot and the append-only files; use them without quotes
#         same_disk     1 if the copies take their room from Redis' disk, and otherwise 0

# ---- finding the files ----

# Reads lines of redis.conf from the standard input, and sets the variables for Redis' settings.
# It adds to $settings the lines that another Redis needs to load the files.
read_conf()
{
	local key value file
	while read -r key value || [[ $key ]]; do
		key=${key,,}
		case $key in
		dbfilename | append* | databases | loadmodule) settings+="$key $value"$'\n' ;;
		esac
		value=${value//[\"\'$'\r']/}
		case $key in
		dir | dbfilename | appendonly | appendfilename | appenddirname)
			printf -v "$key" %s "$value"
			;;
		include)
			for file in $value; do
				# A pattern that matches no file stays as it is.
				[[ $file == *'*'* ]] || read_conf <"$file"
			done
			;;
		esac
	done
}

# Prints the unit's command line as lines of redis.conf: an include of its file, and then each option.
# Prints nothing if the unit does not start Redis directly.
print_unit_conf()
{
	systemctl show --value -p ExecStart "$unit" |
	    sed -nE 's/ --/\n/g; s|.*argv\S+-server (/[^;]*) ;.*|include \1|p'
}

# Prints those settings of the running Redis that name its files, as lines of redis.conf.
print_live_conf()
{
	sed -nE '/^(dir|dbfilename|append\w+)$/{N; s/\n/ /p}' <<<"$live"
}

print_file_settings()
{
	echo "$dir $dbfilename ${appendonly,,} $appendfilename $appenddirname"
}

# A stopped unit may be a leftover with old files. So it must be enabled, and the only one for Redis.
is_obvious_unit()
{
	local count
	count=$(systemctl show --all -p ExecStart '*.service' | grep -v sentinel | grep -c "argv\S*$R-server ")
	[[ $(systemctl show --value -p WantedBy "$unit") && $count -le 1 ]]
}

# Fails for a stopped unit if some Redis answers all the same, or if another unit may be meant.
is_unit_of_this_redis()
{
	case $(systemctl is-active "$unit") in
	inactive | failed) [[ $live == *'Connection refused'* ]] && { [[ ${UNIT-} ]] || is_obvious_unit; } ;;
	esac
}

# Succeeds unless the unit's process works in another directory, which shows even if Redis hangs.
# A process that is only starting may not have entered its directory yet.
is_process_here()
{
	local cwd
	cwd=/proc/$(systemctl show --value -p MainPID "$unit")/cwd
	[[ $(systemctl is-active "$unit") == activating || ! -e $cwd || . -ef $cwd ]]
}

# Prints the storage of a directory. Subvolumes of btrfs share their device, and datasets of ZFS their pool.
print_disk()
{
	df --output=source "$1" | sed -E '1d; s|^([^/]+)/.*|\1|'
}

enter_directory()
{
	local unit_conf saved
	unit=${UNIT:-$R-server} copies=${COPIES:-/root} settings=''
	dir='' dbfilename=dump.rdb appendonly=no appendfilename=appendonly.aof appenddirname=appendonlydir

	unit_conf=$(print_unit_conf)
	if [[ ! $unit_conf && $(systemctl show --value -p LoadState "$unit") == masked ]]; then
		echo "cannot tell that $unit starts this Redis, because it is masked:" \
		    "run 'systemctl unmask $unit' if it does, or else put the right unit's name into UNIT"
		return 1
	fi
	if [[ ! $unit_conf ]] || ! is_unit_of_this_redis; then
		echo "cannot tell that $unit starts this Redis: set UNIT to the systemd unit that does"
		return 1
	fi
	if [[ $live == *'Connection refused'* ]] && systemctl -q is-active "$unit"; then
		echo "cannot tell that $unit starts this Redis, because it runs, but $R-cli cannot connect:" \
		    "add its -p or -h to each $R-cli and to REDIS_OPTIONS, or set UNIT if you mean another Redis"
		return 1
	fi

	read_conf <<<"$unit_conf"
	if [[ $dir != /* ]] || ! cd -P "$dir"; then
		echo "'$dir' is no absolute path of a directory: correct dir in the $R.conf of $unit"
		return 1
	fi
	dir=$PWD

	saved=$(print_file_settings)
	settings='' read_conf <<<"$(print_live_conf)"
	if [[ $(print_file_settings) != "$saved" ]] || ! is_process_here; then
		echo "Redis runs with other settings than the $R.conf of $unit has ($saved):" \
		    "save them with CONFIG REWRITE, or correct that file"
		return 1
	fi

	# A blank would split the pattern. Redis 6.2 has a single append-only file, and no directory.
	rdb=${dbfilename// /?}
	aof=${appenddirname// /?}/${appendfilename// /?}
	aof="${appendfilename// /?} $aof $aof.*"
	same_disk=0
	[[ $(print_disk "$dir") != "$(print_disk "$copies")" ]] || same_disk=1
	found_at=$(date +%s)
	manifest=$appenddirname/$appendfilename.manifest
	found_manifest=$(command cat "$manifest" 2>/dev/null) || :
}

# Succeeds if the snapshot has been written since the files were found. That shows a wrong dbfilename
# even if Redis refuses CONFIG GET. The clock for files can be a moment behind.
is_snapshot_new()
{
	[[ -e $dbfilename ]] && (($(stat -Lc %Y "$dbfilename") >= found_at - 1))
}

# ---- copying and moving them ----

# size_of FILE...: prints the bytes in those of the files that exist.
size_of()
{
	du -cbL "$@" 2>/dev/null | tail -1 | cut -f1
}

# need_room DIRECTORY BYTES: fails unless more than so many bytes are free there.
need_room()
{
	local free advice='free some space'
	free=$(df -B1 --output=avail "$1" | grep -Eo '[0-9]+')
	((free <= $2)) || return 0
	[[ $1 != "$copies" ]] || advice+=', or set COPIES to a directory on another disk'
	echo "$1 has $((free >> 20)) MB free, but needs $((($2 >> 20) + 1)) MB: $advice"
	return 1
}

# copy_files NAME FILE...: copies those of the files that exist into a new directory, and names that
# in $copy. The file "settings" there lets another Redis load them. A copy that fails is removed.
# A block for the master sets same_disk=0 for the call, so that no room is kept for a resynchronisation.
# That is no argument, because a block may be pasted on a host with another release of this file.
# shellcheck disable=SC2086 # $rdb and $aof are patterns
copy_files()
{
	local name=$1 file all snapshot data
	shift
	all=$(size_of "$@")
	snapshot=$(size_of $rdb)
	# A resynchronisation writes the data twice: as a snapshot, and as a new append-only file.
	data=$((all - snapshot > snapshot ? all - snapshot : snapshot))
	need_room "$copies" $((all + same_disk * 2 * data))

	copy=$(mktemp -d "$copies/$name-$(date +%F)-XXXX")
	trap 'rm -rf "$copy"' EXIT
	for file; do
		[[ ! -e $file ]] || cp --parents --preserve=timestamps "$file" "$copy"
	done
	# A rewrite adds and deletes files, so a newer manifest can name one that the copy lacks. The patterns
	# put the manifest last, and Redis deletes no file before it has replaced the manifest.
	if [[ -e $copy/$manifest && $(<"$copy/$manifest") != "$found_manifest" ]]; then
		# After a FLUSHALL, the rewrite has deleted the only other files that had the data.
		if [[ $name == before-repair ]]; then
			trap - EXIT
			echo "$copy cannot be loaded as a whole, but keep it: it may have data that Redis no longer has"
		fi
		echo "Redis has begun or ended a rewrite of its append-only file during the copy: paste the block again"
		return 1
	fi
	echo "$settings" >"$copy/settings"
	# With "appendonly yes" but no such file, Redis would start empty, and ignore the snapshot.
	[[ $(cd "$copy" && size_of $aof) != 0 ]] || echo appendonly no >>"$copy/settings"
	trap - EXIT
}

# move_files DIRECTORY FILE...: moves those of the files that exist, with their relative paths.
move_files()
{
	local to=$1 file
	shift
	for file; do
		[[ -e $file ]] || continue
		mkdir -p "$to/$(dirname "$file")"
		mv "$file" "$to/$file"
	done
}

enter_directory

# Completion of raftfs(1) for bash: commands, options, nodes, paths of the tree.
# Also of raftfs-mount(8).

# Splits a line into `typed` and removes the quotes, but expands and runs nothing. `quote` is the one
# that is open at the end. COMP_WORDS would keep the quotes, and split names at : and =.
_raftfs_split() { # line
	local rest=$1 char escape='^([0-7]{3}|[^0-7])'
	typed=('') quote=
	while [[ -n $rest ]]; do
		char=${rest::1} rest=${rest:1}
		case $quote$char in
		[[:blank:]])
			[[ -z ${typed[-1]} ]] || typed+=('')
			char=
			;;
		\' | \") quote=$char char= ;;
		\'\' | \"\" | \$\'\') quote='' char= ;;
		\$) [[ $rest != \'* ]] || quote=\$\' char='' rest=${rest:1} ;;
		\\) char=${rest::1} rest=${rest:1} ;;
		\"\\) [[ $rest == [^\"\\\$\`]* ]] || char=${rest::1} rest=${rest:1} ;;
		\$\'\\)
			[[ $rest =~ $escape ]] || return 0
			char=\\${BASH_REMATCH[0]} rest=${rest:${#BASH_REMATCH[0]}}
			char=${char@E}
			;;
		esac
		typed[-1]+=$char
	done
}

# Sets `quoted` to the text as it must be typed inside `quote`. Bash's own quoting (-o filenames)
# leaves $ and ` active in names that this host does not have.
_raftfs_quote() { # text
	local i char close=${quote: -1}
	quoted=$1
	[[ $1 == *[^-[:alnum:]_./=]* ]] || return 0
	quoted=
	for ((i = 0; i < ${#1}; i++)); do
		char=${1:i:1}
		if [[ -z $quote || $char == [\'\"\\\$\`!] || $char != [[:print:]] ]]; then
			printf -v char '%s%q%s' "$close" "$char" "$quote"
		fi
		quoted+=$char
	done
	# Readline takes a quote at either end for the one that encloses the word.
	[[ $quoted != *"$close" ]] || quoted+=$close
	[[ $quoted != "$close"* ]] || quoted=$close$quoted
}

_raftfs_target() {
	# The options before the command that name a cluster.
	local i
	target=()
	for ((i = 1; i < ${#typed[@]} - 1; i++)); do
		case ${typed[i]} in
		-s | -d | -c)
			target=("${typed[i]}" "${typed[i + 1]/#\~\//$HOME/}")
			i=$((i + 1))
			;;
		-t) i=$((i + 1)) ;;
		-*) ;;
		*)
			command=${typed[i]}
			verb=${typed[i + 1]:-}
			((i + 1 < ${#typed[@]} - 1)) || verb=
			return
			;;
		esac
	done
}

# In a UTF-8 locale, read takes the NUL after a broken character for a part of it.
_raftfs_read_name() { LC_ALL=C IFS= read -rd '' name; }

# Names below the directory that has been typed so far.
_raftfs_paths() {
	local dir=${cur%/*} name
	[[ $cur == */* ]] || dir=
	while _raftfs_read_name; do
		[[ $dir/$name == "${cur}"* || $name == "${cur}"* ]] || continue
		if [[ $cur == */* ]]; then
			COMPREPLY+=("$dir/$name")
		elif [[ -n $kept ]]; then
			COMPREPLY+=("$name")
		else
			COMPREPLY+=("/$name")
		fi
	done < <(raftfs -t 1 "${target[@]}" ls -a0 -- "${dir:-/}" 2>/dev/null)
	compopt -o nospace 2>/dev/null
}

# Files of this host. Bash itself completes those behind ~ or a variable.
_raftfs_files() {
	local name
	while _raftfs_read_name; do
		if [[ -d $name ]]; then
			name+=/
			compopt -o nospace 2>/dev/null
		fi
		[[ -z $name ]] || COMPREPLY+=("$name")
	done < <(shopt -s nullglob && shopt -u failglob && printf '%s\0' "$cur"*)
	compopt -o default 2>/dev/null
}

_raftfs_snapshots() {
	local name
	while _raftfs_read_name; do
		[[ $name != "$cur"* ]] || COMPREPLY+=("$name")
	done < <(raftfs -t 1 "${target[@]}" ls -a0 /.raftfs/snapshots 2>/dev/null)
}

# The long options that the command's help explains.
_raftfs_options() {
	raftfs help "$command" 2>/dev/null | sed -En 's/^  (-., )*(--[a-z-]+).*/\2/p'
}

# Fills COMPREPLY with whole words, without quotes.
_raftfs_offer() {
	local cur=${typed[-1]} prev=${typed[-2]}
	local command='' verb='' target=()
	local commands='put get cat ls stat mkdir rm mv cp ln df du chmod chown watch lock backup restore probes top
		alarm mute unmute quota undelete help init join leave rekey invite client objects scrub locks sessions
		status clock members leader log metrics keygen cluster config history snapshot'

	COMPREPLY=()
	_raftfs_target
	case $prev in
	--at)
		[[ $command != restore ]] || return
		_raftfs_snapshots
		return
		;;
	-s | -c | -d)
		# After the command, they are its own options.
		if [[ -z $command ]]; then
			_raftfs_files
			return
		fi
		;;
	--dir | --svg | --config | --since | --token-file | --data-dir | --chunk-dir)
		# Of log, --since is a time.
		[[ $prev != --since || $command == backup ]] || return
		_raftfs_files
		return
		;;
	esac
	if [[ -n $command && $cur == --* ]]; then
		mapfile -t COMPREPLY < <(compgen -W "$(_raftfs_options)" -- "$cur")
		return
	fi
	case $command in
	help)
		mapfile -t COMPREPLY < <(compgen -W "$commands" -- "$cur")
		;;
	chown)
		[[ -n $verb ]] || mapfile -t COMPREPLY < <(compgen -u -- "$cur")
		[[ -z $verb ]] || _raftfs_paths
		;;
	'')
		mapfile -t COMPREPLY < <(compgen -W \
			"-s -d -c -t --json --yes --help $commands" -- "$cur")
		;;
	put | get | undelete)
		_raftfs_files
		_raftfs_paths
		;;
	cat | ls | lock | locks | stat | mkdir | rm | mv | cp | ln | df | du | chmod)
		_raftfs_paths
		;;
	history)
		_raftfs_files
		_raftfs_paths
		;;
	watch)
		mapfile -t COMPREPLY < <(compgen -W '--since --no-wait --json' -- "$cur")
		_raftfs_paths
		;;
	backup)
		_raftfs_files
		[[ -n $verb ]] || mapfile -t -O ${#COMPREPLY[@]} \
			COMPREPLY < <(compgen -W 'list status verify export schedule --compact --since' -- "$cur")
		[[ $verb != list ]] || mapfile -t -O ${#COMPREPLY[@]} \
			COMPREPLY < <(compgen -W '--files --find' -- "$cur")
		[[ $verb != schedule ]] || mapfile -t -O ${#COMPREPLY[@]} \
			COMPREPLY < <(compgen -W 'off run show hourly= daily= weekly= monthly= yearly=' -- "$cur")
		;;
	restore)
		if [[ $prev == --into || $prev == --only ]]; then
			_raftfs_paths
			return
		fi
		_raftfs_files
		mapfile -t -O ${#COMPREPLY[@]} COMPREPLY \
			< <(compgen -W '--into --missing --no-clients' -- "$cur")
		;;
	join)
		mapfile -t COMPREPLY < <(compgen -A hostname -- "$cur")
		;;
	client)
		[[ -n $verb ]] || mapfile -t COMPREPLY < <(compgen -W 'add list remove' -- "$cur")
		[[ $cur != /* ]] || _raftfs_paths
		;;
	keygen)
		_raftfs_files
		;;
	config)
		[[ -n $verb ]] || mapfile -t COMPREPLY < <(compgen -W 'check show diff' -- "$cur")
		[[ -z $verb ]] || _raftfs_files
		;;
	snapshot)
		local words='create list remove restore window forget schedule run'
		[[ -z $verb ]] || words='--long --keep --to --step --json default off'
		[[ $verb != schedule ]] || words='hourly= daily= weekly= monthly= yearly= off'
		mapfile -t COMPREPLY < <(compgen -W "$words" -- "$cur")
		[[ $verb != re* ]] || _raftfs_snapshots
		[[ $cur != /* ]] || _raftfs_paths
		;;
	alarm)
		[[ -n $verb ]] || mapfile -t COMPREPLY < <(compgen -W 'mail webhook test watch' -- "$cur")
		;;
	sessions)
		[[ -n $verb ]] || mapfile -t COMPREPLY < <(compgen -W 'list end' -- "$cur")
		;;
	quota)
		mapfile -t COMPREPLY < <(compgen -W 'list set clear bytes=
			files= user= --json' -- "$cur")
		[[ $cur != /* ]] || _raftfs_paths
		;;
	status)
		mapfile -t COMPREPLY < <(compgen -W 'nodes history raft --json --watch' -- "$cur")
		;;
	mute | unmute)
		mapfile -t COMPREPLY < <(compgen -W '--for --json
			FOUNDER_MISSING LOG_MISSING NODE_DOWN NODE_SILENT
			DAEMON_DOWN DAEMON_HELD DAEMON_SILENT LINK_DOWN LINK_LOSSY LINK_SLOW
			LINK_REFUSED PROTOCOL_MISMATCH DISK_FULL DISK_FILLING DISK_SLOW CHUNK_DISK_OUT CHECKPOINT_FAILING
			DISK_FAILED LOG_DAMAGED STORAGE_DETACHED NODE_BEHIND COPIES_MISSING
			DATA_LOST SCRUB_OVERDUE BACKUP_FAILING SNAPSHOTS_OVERDUE FILES_STOPPED
			BACKUP_AT_RISK BACKUP_SHRUNK BACKUP_STALLED ONE_COPY OFFSITE_FAILING ALARM_FAILING
			READS_FAILING WRITES_LOST NODE_WENT_BACK NODE_CLONED MOUNT_STOPPED
			STATES_DIFFER STATE_UNCOMPARED STATE_REBUILDING STATE_REBUILT
			CLOCK_HOLDOVER CLOCK_UNSYNCED UTC_LOST CLOCK_DRIFT FILE_TIME_WRONG
			CLOCK_DEVICE DATE_GUESSED
			DAEMON_UNSTABLE HOST_CLOCK SERVICE_DOWN TIME_LINK_DOWN DISK_ERRORS DAEMON_RESTARTED
			STORE_UNREACHABLE UPLOADS_BEHIND OBJECTS_DAMAGED
			CHECKPOINT_OLD OBJECTS_FORKED CALL_REFUSED ADDRESS_MISSING' -- "$cur")
		;;
	objects)
		[[ -n $verb ]] || mapfile -t COMPREPLY < <(compgen -W 'status check
			damaged on off checkpoint adopt recover' -- "$cur")
		;;
	scrub)
		mapfile -t COMPREPLY < <(compgen -W 'status damaged --copies
			--no-wait --timeout --json' -- "$cur")
		;;
	probes)
		mapfile -t COMPREPLY < <(compgen -W 'show on off --json' -- "$cur")
		;;
	leader)
		mapfile -t COMPREPLY < <(compgen -W 'transfer --force --json' -- "$cur")
		;;
	members)
		mapfile -t COMPREPLY < <(compgen -W 'add remove replace promote
			update rescue --give-up --config --id --address --raft-port
			--storage-port --time-port --key --learner --no-wait
			role one-copy data witness keep-all on off --role
			--force --timeout --json' -- "$cur")
		;;
	clock)
		mapfile -t COMPREPLY < <(compgen -W 'tracking sources
			sourcestats selectdata tree wait history plot set --json --watch
			--bound --host --timeout --svg' -- "$cur")
		;;
	top)
		mapfile -t COMPREPLY < <(compgen -W '--batch --count --interval
			--sort --by --json' -- "$cur")
		;;
	log)
		mapfile -t COMPREPLY < <(compgen -W '--since --until --follow
			--json' -- "$cur")
		;;
	cluster)
		mapfile -t COMPREPLY < <(compgen -W 'up down status kill pause
			resume restart add remove --dir --nodes --base-port
			--witnesses --witness n1 n2 n3' -- "$cur")
		;;
	*)
		mapfile -t COMPREPLY < <(compgen -W '--json' -- "$cur")
		;;
	esac
}

# Readline replaces only the end of a word: the part after an open quote, a : or a =.
_raftfs() { # program end-of-word
	local line=${COMP_WORDS[*]::COMP_CWORD+1} typed quote kept quoted i
	[[ -z ${COMP_POINT:-} ]] || line=${COMP_LINE::COMP_POINT}
	_raftfs_split "${line%"${2-${COMP_WORDS[COMP_CWORD]}}"}"
	kept=${typed[-1]}
	_raftfs_split "$line"
	((${#typed[@]} > 1)) || return 0
	_raftfs_offer
	[[ ${COMPREPLY[*]} != *= ]] || compopt -o nospace 2>/dev/null
	for i in "${!COMPREPLY[@]}"; do
		_raftfs_quote "${COMPREPLY[i]#"$kept"}"
		COMPREPLY[i]=$quoted
	done
}

# Bash completes paths where this function offers nothing.
_raftfs_mount() {
	local cur=${COMP_WORDS[COMP_CWORD]} before=
	COMPREPLY=()
	case ${COMP_WORDS[COMP_CWORD - 1]} in
	--guard) mapfile -t COMPREPLY < <(compgen -W 'on off' -- "$cur") ;;
	--sleep) mapfile -t COMPREPLY < <(compgen -W 'pre post' -- "$cur") ;;
	-o)
		[[ $cur != *,* ]] || before=${cur%,*},
		mapfile -t COMPREPLY < <(compgen -P "$before" -W 'fast lease nolease nosuspend
			commit= cache= timeout= attr_timeout= sync_dio window exclusive
			hard soft session=
			subdir= inotify remount ro noatime _netdev' -- "${cur##*,}")
		[[ ${COMPREPLY[*]} != *= ]] || compopt -o nospace
		;;
	*)
		[[ $cur != -* ]] ||
			mapfile -t COMPREPLY < <(compgen -W '-d -f -h -o -u -V --guard --sleep --upgrade' -- "$cur")
		;;
	esac
}

complete -F _raftfs raftfs
complete -o default -F _raftfs_mount raftfs-mount

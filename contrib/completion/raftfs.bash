# Completion of raftfs(1) for bash: commands, options, nodes, paths of the tree.
# Also of raftfs-mount(8).

_raftfs_target() {
	# The options before the command that name a cluster.
	local i
	target=()
	for ((i = 1; i < COMP_CWORD; i++)); do
		case ${COMP_WORDS[i]} in
		-s | -d | -c)
			target=("${COMP_WORDS[i]}" "${COMP_WORDS[i + 1]}")
			i=$((i + 1))
			;;
		-t) i=$((i + 1)) ;;
		-*) ;;
		*)
			command=${COMP_WORDS[i]}
			verb=${COMP_WORDS[i + 1]:-}
			((i + 1 < COMP_CWORD)) || verb=
			return
			;;
		esac
	done
}

# Names below the directory that has been typed so far.
_raftfs_paths() {
	local dir=${cur%/*} name
	[[ $cur == */* ]] || dir=
	while IFS= read -r name; do
		[[ $dir/$name == "${cur}"* || $name == "${cur}"* ]] || continue
		if [[ $cur == */* ]]; then
			COMPREPLY+=("$dir/$name")
		else
			COMPREPLY+=("/$name")
		fi
	done < <(raftfs -t 1 "${target[@]}" ls -a "${dir:-/}" 2>/dev/null)
	compopt -o nospace 2>/dev/null
}

_raftfs_snapshots() {
	local name
	while IFS= read -r name; do
		[[ $name != "$cur"* ]] || COMPREPLY+=("$name")
	done < <(raftfs -t 1 "${target[@]}" ls /.raftfs/snapshots 2>/dev/null)
}

# The long options that the command's help explains.
_raftfs_options() {
	raftfs help "$command" 2>/dev/null | sed -En 's/^  (-., )*(--[a-z-]+).*/\2/p'
}

_raftfs() {
	local cur=${COMP_WORDS[COMP_CWORD]} prev=${COMP_WORDS[COMP_CWORD - 1]}
	local command='' verb='' target=()
	local commands='put get cat ls stat mkdir rm mv cp ln df du chmod chown watch lock backup restore probes top
		mute unmute quota help init join leave rekey invite client objects scrub
		status clock members leader log metrics keygen cluster config snapshot'

	COMPREPLY=()
	_raftfs_target
	case $prev in
	--at)
		[[ $command != restore ]] || return
		_raftfs_snapshots
		return
		;;
	-s | -c | -d | --dir | --svg | --config | --since | --token-file | --data-dir)
		# Of log, --since is a time.
		[[ $prev != --since || $command == backup ]] || return
		mapfile -t COMPREPLY < <(compgen -f -- "$cur")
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
			"-s -d -c -t --json --help $commands" -- "$cur")
		;;
	put | get)
		mapfile -t COMPREPLY < <(compgen -f -- "$cur")
		_raftfs_paths
		;;
	cat | ls | stat | mkdir | rm | mv | cp | ln | df | du | chmod)
		_raftfs_paths
		;;
	watch)
		mapfile -t COMPREPLY < <(compgen -W '--since --no-wait --json' -- "$cur")
		_raftfs_paths
		;;
	backup)
		mapfile -t COMPREPLY < <(compgen -f -- "$cur")
		[[ -n $verb ]] || mapfile -t -O ${#COMPREPLY[@]} \
			COMPREPLY < <(compgen -W 'list status verify export schedule --compact --since' -- "$cur")
		[[ $verb != schedule ]] || mapfile -t -O ${#COMPREPLY[@]} \
			COMPREPLY < <(compgen -W 'off run show' -- "$cur")
		;;
	restore)
		if [[ $prev == --into || $prev == --only ]]; then
			_raftfs_paths
			return
		fi
		mapfile -t COMPREPLY < <(compgen -f -- "$cur")
		mapfile -t -O ${#COMPREPLY[@]} COMPREPLY \
			< <(compgen -W '--into' -- "$cur")
		;;
	join)
		mapfile -t COMPREPLY < <(compgen -A hostname -- "$cur")
		;;
	client)
		[[ -n $verb ]] || mapfile -t COMPREPLY < <(compgen -W 'add list remove' -- "$cur")
		[[ $cur != /* ]] || _raftfs_paths
		;;
	keygen)
		mapfile -t COMPREPLY < <(compgen -f -- "$cur")
		;;
	config)
		mapfile -t COMPREPLY < <(compgen -W 'check show' -- "$cur")
		[[ -z $verb ]] || mapfile -t COMPREPLY < <(compgen -f -- "$cur")
		;;
	snapshot)
		local words='create list remove restore window schedule run'
		[[ -z $verb ]] || words='--long --keep --to --step --json off'
		mapfile -t COMPREPLY < <(compgen -W "$words" -- "$cur")
		[[ $verb != re* ]] || _raftfs_snapshots
		[[ $cur != /* ]] || _raftfs_paths
		;;
	quota)
		mapfile -t COMPREPLY < <(compgen -W 'list set clear bytes=
			files= user= --json' -- "$cur")
		;;
	status)
		mapfile -t COMPREPLY < <(compgen -W 'nodes history raft --json --watch' -- "$cur")
		;;
	mute | unmute)
		mapfile -t COMPREPLY < <(compgen -W '--for --json
			FOUNDER_MISSING LOG_MISSING NODE_DOWN NODE_SILENT
			DAEMON_DOWN DAEMON_HELD DAEMON_SILENT LINK_DOWN LINK_LOSSY LINK_SLOW
			LINK_REFUSED PROTOCOL_MISMATCH DISK_FULL DISK_SLOW CHECKPOINT_FAILING
			LOG_DAMAGED STORAGE_DETACHED NODE_BEHIND COPIES_MISSING
			DATA_LOST SCRUB_OVERDUE BACKUP_FAILING SNAPSHOTS_OVERDUE FILES_STOPPED
			READS_FAILING WRITES_LOST NODE_WENT_BACK NODE_CLONED
			STATES_DIFFER STATE_UNCOMPARED STATE_REBUILDING STATE_REBUILT
			CLOCK_HOLDOVER CLOCK_UNSYNCED UTC_LOST CLOCK_DRIFT FILE_TIME_WRONG
			CLOCK_DEVICE
			HOST_CLOCK SERVICE_DOWN TIME_LINK_DOWN DISK_ERRORS DAEMON_RESTARTED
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
			--force --timeout --json' -- "$cur")
		;;
	clock)
		mapfile -t COMPREPLY < <(compgen -W 'tracking sources
			sourcestats selectdata tree wait history plot --json --watch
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
			n1 n2 n3' -- "$cur")
		;;
	*)
		mapfile -t COMPREPLY < <(compgen -W '--json' -- "$cur")
		;;
	esac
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
			commit= cache= timeout= attr_timeout= attr_writeback sync_dio exclusive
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

/* The synopsis, purpose, options and examples of each command. */
#include "client/cli/usage.h"

#include <ctype.h>
#include <string.h>

#include "common/output/result.h"

#define TERM_COLUMNS 24

#define OPTION_JSON "--json\tprint JSON\n"
#define OPTION_DRY \
	"--dry-run\tprint what would change, and change nothing\n" \
	"--json\twith --dry-run: print one object a line\n"
#define OPTION_AT                                                              \
	"--at WHEN\tread a snapshot by its name, or the tree of a time such "  \
	"as -10min\n"

#define OPTIONS_OF_HOST                                                        \
	"--name NAME\tof this node; the short host name by default\n"          \
	"--address A\tat which the other nodes reach this one\n"               \
	"--port P\tuse the ports P to P+2; 7101 by default\n"                  \
	"--data-dir DIR\tfor this node's data; /var/lib/raftfs by "            \
	"default\n" OPTION_JSON
#define OPTIONS_OF_DATA \
	"--chunk-dir DIR\tan absolute path on another disk, for large data\n" \
	"--keep-all\tkeep all file data, also with an object store\n"
#define OPTIONS_OF_TOKEN                                                       \
	"--expires TIME\tthe lifetime of the token; 1h by default\n"           \
	"-q, --quiet\tprint only the token\n" OPTION_JSON

static const struct usage_command commands[] = {
	{"put", "[-r] LOCAL... PATH", "copy files into the cluster; - is stdin",
	 "-r, --recursive, -R\tcopy directories, with modes, times and "
	 "symbolic "
	 "links\n" OPTION_DRY,
	 "raftfs put report.pdf /\n"
	 "raftfs put -r photos /photos\n"
	 "echo hello | raftfs put - /hello\n"},
	{"get", "[-r] [--at WHEN] PATH... LOCAL",
	 "copy files out of the cluster; - is stdout",
	 "-r, --recursive, -R\tcopy directories, with modes, times and "
	 "symbolic "
	 "links\n" OPTION_AT OPTION_DRY,
	 "raftfs get /report.pdf .\n"
	 "raftfs get -r /photos copy\n"},
	{"cat", "[--at WHEN] PATH...", "write files to stdout", OPTION_AT,
	 "raftfs cat /hello\n"
	 "raftfs cat --at monday /hello\n"},
	{"ls", "[-al0] [--at WHEN] [PATH...]\n	       [-1AdhirRSt]",
	 "list directories",
	 "-l\tshow mode, links, owner, group, size and time\n"
	 "-h, --human-readable\twith -l, show sizes such as 1.5K and 20M\n"
	 "-a, -A, --all\tinclude names that begin with a dot\n"
	 "-R, --recursive\talso list all directories below\n"
	 "-d, --directory\tshow a directory or link itself, not its content\n"
	 "-t\tsort by time of modification, newest first\n"
	 "-S\tsort by size, largest first\n"
	 "-r, --reverse\treverse the order\n"
	 "-i, --inode\tshow inode numbers\n"
	 "-1\tprint one name a line, as without it\n"
	 "-0\tend each name with NUL instead of a newline\n" OPTION_AT
		 OPTION_JSON,
	 "raftfs ls -lh /photos\n"
	 "raftfs ls -R --at monday /\n"},
	{"stat", "[--at WHEN] PATH...", "show the attributes of files",
	 OPTION_AT OPTION_JSON, "raftfs stat /hello\n"},
	{"mkdir", "[-p] [-m MODE] PATH...", "make directories",
	 "-p, --parents\talso make missing parents; accept a directory that "
	 "exists\n"
	 "-m MODE\tpermissions as for chmod, not for parents; 755 by default\n",
	 "raftfs mkdir -p -m 750 /projects/web\n"},
	{"rm", "[-fr] PATH...", "remove names",
	 "-r, --recursive, -R\tremove directories with their content\n"
	 "-f, --force\tignore names that do not exist\n" OPTION_DRY,
	 "raftfs rm -r /projects/web\n"},
	{"mv", "[-fn] PATH... PATH", "rename, atomically",
	 "-n\tnever replace a file\n"
	 "-f, --force\treplace files, the default\n",
	 "raftfs mv /report.pdf /projects/\n"},
	{"cp", "[-r] PATH... PATH", "copy inside the cluster",
	 "-r, --recursive, -R\tcopy directories, with modes, times and "
	 "symbolic "
	 "links\n" OPTION_DRY,
	 "raftfs cp -r /photos /photos.old\n"},
	{"ln", "[-s] TARGET PATH", "make a link",
	 "-s\tmake a symbolic link instead of a hard link\n",
	 "raftfs ln -s photos /pictures\n"},
	{"df", "[PATH]", "show free space; with a path, that of its quota",
	 "-h, --human-readable\tshow sizes with units, as without it\n"
	 "--json\tprint JSON, with sizes in bytes\n",
	 "raftfs df -h\n"
	 "raftfs df /projects\n"},
	{"du", "[-abchks] [-d N] [--at WHEN] [PATH...]",
	 "add up the space of directories; hard links count once",
	 "-s, --summarize\tshow only the sum of each PATH\n"
	 "-d, --max-depth N\tshow sums at most N levels below PATH\n"
	 "-a, --all\tshow files too\n"
	 "-c, --total\tend with the sum of all\n"
	 "-h, --human-readable\tshow sizes such as 1.5K and 20M\n"
	 "-k\tshow KiB, the default\n"
	 "--apparent-size\tcount the lengths of files, with their holes\n"
	 "-b, --bytes\tthe same, and show bytes\n" OPTION_AT OPTION_JSON,
	 "raftfs du -sh /photos\n"
	 "raftfs du -h -d 1 /\n"},
	{"chmod", "[-R] MODE PATH...", "change the permissions of files",
	 "MODE\toctal, such as 640, or changes such as u+x,go-w or a=rX\n"
	 "-R, --recursive\talso change all below PATH; links there are not "
	 "followed\n" OPTION_DRY,
	 "raftfs chmod 640 /hello\n"
	 "raftfs chmod -R g+rwX /projects\n"},
	{"chown", "[-hR] [USER][:GROUP] PATH...",
	 "change the owner and group of files",
	 "USER, GROUP\tnames of this host, or numbers; \"USER:\" also sets "
	 "that user's login group\n"
	 "-R, --recursive\talso change all below PATH; no link is followed\n"
	 "-h, --no-dereference\tchange a symbolic link, not its "
	 "target\n" OPTION_DRY,
	 "raftfs chown -R 1000:1000 /projects\n"
	 "raftfs chown :users /hello\n"},
	{"quota",
	 "[list [DIR|user=NAME]]\n"
	 "	       set DIR|user=NAME [bytes=SIZE] [files=NUMBER]\n"
	 "	       clear DIR|user=NAME",
	 "limit the space and files of a directory or a user",
	 "list\tshow limits and usage\n"
	 "set\tlimit a directory with all below it, or all that a user "
	 "owns\n"
	 "clear\tremove the limits\n"
	 "bytes=SIZE\tthe most data, such as 10GiB\n"
	 "files=NUMBER\tthe most files and directories\n"
	 "bytes=keep, files=keep\tdo not remove that limit\n" OPTION_JSON,
	 "raftfs quota set /projects bytes=10GiB files=100000\n"
	 "raftfs quota list\n"},
	{"watch", "[--since POSITION] [--no-wait] [--json] PATH",
	 "print each change below a path, made through any node",
	 "--since POSITION\tcontinue after this position, the first word of "
	 "a line\n"
	 "--no-wait\tend after the changes made so far\n"
	 "--json\tprint one object a line\n",
	 "raftfs watch /projects\n"},
	{"lock", "[-ns] [-w TIME] PATH COMMAND [ARG...]",
	 "run a command under a lock that holds in the whole cluster",
	 "-n\tfail at once if another program has the lock\n"
	 "-w TIME\twait for the lock at most so long\n"
	 "-s\ttake a shared lock\n"
	 "COMMAND\truns with the lock, and gives the exit status; a lost lock "
	 "gives 3, and a bad option or an invalid time 2\n",
	 "raftfs lock -w 10s /nightly.lock sleep 1\n"},
	{"locks", "[--json] [PATH]",
	 "show who holds or waits for locks, and who keeps deleted files",
	 "PATH\tonly this file, or all below this directory\n" OPTION_JSON,
	 "raftfs locks\n"
	 "raftfs locks /projects\n"},
	{"sessions", "[list] [--all] [--json] | end [--force] SESSION",
	 "show the mounts and programs that use the cluster, or fence one",
	 "list\tshow host, mount point, options, version and last contact\n"
	 "--all\talso show sessions that have expired or are fenced\n"
	 "end\tfree what a dead client holds, and refuse its writes for ever\n"
	 "--force\tend it also if it is alive\n" OPTION_JSON,
	 "raftfs sessions\n"},
	{"history", "[-h] PATH",
	 "list a file's versions, or what was deleted below a directory",
	 "PATH\tin the cluster or on a mount; it need not exist any more\n"
	 "-h, --human-readable\tshow sizes such as 1.5K and 20M\n" OPTION_JSON,
	 "raftfs history /hello\n"
	 "raftfs history /\n"},
	{"snapshot",
	 "[list [--long]] | create NAME | remove NAME...\n"
	 "	       restore [--keep] [--to NEW] [--] WHEN [PATH]\n"
	 "	       window [default [LENGTH] [bytes=SIZE] | LENGTH | off]\n"
	 "	       forget\n"
	 "	       schedule [hourly=N] [daily=N] [weekly=N] [monthly=N] "
	 "[yearly=N]\n"
	 "	       schedule off | run\n"
	 "	       WHEN: a NAME, or a time in the window",
	 "keep earlier states of the tree, and bring files back",
	 "list\tshow the snapshots, oldest first\n"
	 "create, remove\tkeep the whole tree under a name, or give it up\n"
	 "restore\tmake PATH, or the whole tree, what it was; later changes "
	 "are lost\n"
	 "-l, --long\tlist: add undo points and what each removal frees, as on "
	 "a terminal\n"
	 "--keep\trestore: do not remove newer names\n"
	 "--to NEW\trestore: leave PATH alone, and make NEW\n"
	 "--undo-for LENGTH\trestore: how long it can be undone; 1h by "
	 "default\n"
	 "--undo\tlist: show the undo points of restores instead\n"
	 "--dry-run\trestore, remove, schedule, run: only print the changes\n"
	 "window\tshow or set for how long earlier trees are kept\n"
	 "default\twindow: it gives way when room is short; a week by default\n"
	 "forget\tempty the window and the journal of watch now\n"
	 "schedule\tshow or set how many snapshots of each kind are kept\n"
	 "run\tmake the snapshots that are due, as the timer does\n"
	 "--step LENGTH\twindow: time between two kept trees; 1s by "
	 "default\n" OPTION_JSON,
	 "raftfs snapshot create tuesday\n"
	 "raftfs snapshot restore --to /photos.monday monday /photos\n"
	 "raftfs snapshot window default 30d\n"},
	{"undelete", "[--all | --since TIME] [--dry-run] PATH...",
	 "bring back deleted files; PATH may be on a mount",
	 "--all\tall that was deleted there, not only the last deletion\n"
	 "--since TIME\tall that was deleted there since TIME\n"
	 "--dry-run\tonly print what would come back\n" OPTION_JSON,
	 "raftfs undelete /mnt/photos\n"
	 "raftfs undelete --dry-run --since -2h .\n"},
	{"backup",
	 "[--compact] [--since EARLIER] FILE\n"
	 "	       export BACKUP... FILE\n"
	 "	       list [DIR] | status\n"
	 "	       list --files | --find PATTERN  [DIR | FILE...]\n"
	 "	       verify [DIR | FILE...]\n"
	 "	       schedule [--every LENGTH] [--keep N] [--root-disk] [DIR]\n"
	 "	                [KIND=N...]\n"
	 "	       schedule off | show | run [--if-due]",
	 "write all files of one instant to a tar archive; - is stdout",
	 "--since EARLIER\tstore only the content that changed since this "
	 "backup\n"
	 "--compact\tstore shared data once, and later only changed ranges; not for tar\n"
	 "export\tturn a backup and its chain into a plain tar; needs no cluster\n"
	 "list\tshow the backups in DIR, or those of the schedule\n"
	 "--files\tlist: show the files in the backups, also deleted ones\n"
	 "--find PATTERN\tlist: show which backups have such files\n"
	 "status\tshow the schedule, the last backup and any fault\n"
	 "verify\tcheck every byte of backups; needs no cluster\n"
	 "schedule\tlet this node make backups in DIR by itself\n"
	 "--every LENGTH\tschedule: whole hours, or hourly, daily, weekly; "
	 "1d by default\n"
	 "--keep N\tschedule: keep at least the newest N; 7 by default\n"
	 "KIND=N\tschedule: also keep N hourly, daily, weekly, monthly or yearly\n"
	 "--root-disk\tschedule: allow a DIR on the root file system\n"
	 "schedule run\tmake a scheduled backup now\n"
	 "--dry-run\trun: only print which backups it would remove\n"
	 "--if-due\trun: only if one is due here, as the timer "
	 "does\n" OPTION_JSON,
	 "raftfs backup full.tar\n"
	 "raftfs backup --since full.tar more.tar\n"
	 "raftfs backup verify full.tar more.tar\n"},
	{"restore",
	 "[--at TIME] [--only PATH]... [--missing] [--into DIR]\n"
	 "	       [--no-clients] [BACKUP-DIR | FILE...]",
	 "restore a backup into a new cluster, or some paths of it",
	 "--at TIME\tthe last backup up to this time, or the one of this name\n"
	 "--only PATH\trestore only this file or directory; it must not exist. "
	 "Repeat it for more paths\n"
	 "--missing\tadd only the names that are missing; existing files stay\n"
	 "--no-clients\tdo not admit the remote clients of the backup\n"
	 "--into DIR\trestore into this new or empty directory; without it, "
	 "--only or --missing, the whole tree must be empty\n" OPTION_DRY,
	 "raftfs restore --into /restored full.tar more.tar\n"
	 "raftfs restore --missing --only /photos full.tar more.tar\n"},
	{"status",
	 "[raft] [--json] [--watch]\n"
	 "	       nodes | history",
	 "show health, and the next command when something is wrong",
	 "nodes\tadd tables of the nodes and of their links\n"
	 "history\tshow recent faults, and how long they lasted\n"
	 "raft\tshow the timeouts and leases in force, with reasons\n"
	 "--watch\trepeat every second\n" OPTION_JSON,
	 "raftfs status\n"
	 "raftfs status nodes --watch\n"},
	{"alarm", "[mail ADDRESS | webhook URL | test | watch]",
	 "tell the owner when a fault begins or ends; list who does",
	 "mail ADDRESS\tlet this host send alarms by sendmail\n"
	 "webhook URL\tlet this host post alarms as JSON, by curl\n"
	 "test\tsend a test message by each program in /etc/raftfs/alarm.d\n"
	 "watch\trun those programs for each alarm; raftfs-alarm.service does "
	 "this\n" OPTION_JSON,
	 "raftfs alarm mail admin@example.org\n"
	 "raftfs alarm test\n"},
	{"mute", "[[--for TIME] CODE [NODE]]",
	 "let a known fault not count in status; list such mutes",
	 "--for TIME\tend the mute after this time; else it lasts until "
	 "unmute\n"
	 "CODE\tof a fault, as status prints it\n"
	 "NODE\tmute it only for this node\n" OPTION_JSON,
	 "raftfs mute --for 2h NODE_DOWN n1\n"
	 "raftfs mute\n"},
	{"unmute", "CODE [NODE]", "let a fault count again",
	 "CODE\tof a muted fault; raftfs mute lists them\n"
	 "NODE\tend only the mute for this node\n",
	 "raftfs unmute NODE_DOWN n1\n"},
	{"clock",
	 "[--json] [--watch]\n"
	 "	       [tracking|sources|sourcestats|selectdata|tree]\n"
	 "	       wait [--host] [--bound TIME] [--timeout TIME]\n"
	 "	       history | plot [--svg FILE]\n"
	 "	       set TIME",
	 "show cluster time: quality, bound, peers, history; set the date",
	 "tracking\tshow the parts of the error bound, and the drift\n"
	 "sources\tshow each source, and the reason for its state\n"
	 "sourcestats\tshow the exchanges, drift and jitter of each source\n"
	 "selectdata\tshow the vote and interval of each source\n"
	 "tree\tshow each node and follower below its best source\n"
	 "wait\twait until every node is SYNCED\n"
	 "--host\twait: instead until timesyncd keeps the host's clock right\n"
	 "--bound TIME\twait: also until no error bound is larger\n"
	 "--timeout TIME\twait: fail after this time\n"
	 "history, plot\tprint or draw what timesyncd has recorded\n"
	 "--svg FILE\tplot: draw into this file\n"
	 "set TIME\tset the date of a cluster without UTC; TIME is a date, "
	 "-20s or +1h, or now for this host's clock\n"
	 "--watch\trepeat every second\n" OPTION_JSON,
	 "raftfs clock sources\n"
	 "raftfs clock set '2027-03-01 14:30'\n"
	 "raftfs clock wait --bound 50ms --timeout 30s\n"},
	{"members",
	 "[--json]\n"
	 "	       add NAME [--learner] [--role ROLE] DESCRIPTION\n"
	 "	       replace OLD NAME [--role ROLE] DESCRIPTION\n"
	 "	       remove NAME | promote NAME | update NAME DESCRIPTION\n"
	 "	       [--no-wait] [--timeout TIME] [--force]\n"
	 "	       role NAME data|witness|keep-all | one-copy on|off\n"
	 "	       rescue [--give-up NAME,... [--force]]\n"
	 "	       DESCRIPTION: --config FILE, or [--id N] --address A\n"
	 "	       [--raft-port P] [--storage-port P] [--time-port P] --key KEY\n"
	 "	       (update: only those that change)",
	 "show the members and their progress; add, remove, replace",
	 "add\tadd a node; it votes when it has caught up\n"
	 "replace\tadd NAME, and remove OLD when NAME votes\n"
	 "remove, promote\tremove a member; let a learner vote\n"
	 "update\tchange the address, ports or key of a member\n"
	 "role\tchange which file data a member keeps\n"
	 "one-copy\twrite with a single copy while a data node is away\n"
	 "rescue\tshow what this node holds after a majority is lost for "
	 "good\n"
	 "--force\tremove, replace: also if data loses its last copy; "
	 "update: also if the majority is at risk; role: also without room; rescue: also a witness\n"
	 "--learner\tadd: the node gets all data, but no vote\n"
	 "--role ROLE\tadd, replace: the role; by default data, or that of "
	 "OLD\n"
	 "--config FILE\tread the description from the node's own "
	 "raftfs.conf\n"
	 "--id N\tthe node's number; the next free one by default\n"
	 "--address A\tthe host name or address where the others reach it\n"
	 "--raft-port P\tthe port of its raftd; 7101 for a new node\n"
	 "--storage-port P\tthe port of its storaged; 7102 for a new node\n"
	 "--time-port P\tthe port of its timesyncd; 7103 for a new node\n"
	 "--key KEY\tits public key, as raftfs keygen prints it\n"
	 "--no-wait\tend when the change has begun\n"
	 "--timeout TIME\twait at most so long; the change continues\n"
	 "--give-up NAME,...\trescue: go on alone as a new cluster; name all"
	 " other members\n" OPTION_JSON,
	 "raftfs members\n"
	 "raftfs members add n4 --config n4.conf\n"
	 "raftfs members remove n2 --timeout 1min\n"
	 "raftfs members rescue\n"},
	{"leader", "[transfer [--force] NODE]",
	 "show the leader, or transfer leadership",
	 "transfer NODE\thand leadership to this node, and wait until it "
	 "leads\n"
	 "-f, --force\taccept a node with a slow disk or an unusable "
	 "clock\n" OPTION_JSON,
	 "raftfs leader\n"
	 "raftfs leader transfer n2\n"},
	{"log", "[--since TIME] [--until TIME] [--follow]",
	 "show committed changes with their time and client",
	 "--since TIME\tbegin at this time: 2026-11-22T14:03:05Z, -5min or "
	 "now\n"
	 "--until TIME\tend at this time\n"
	 "-f, --follow\tcontinue with new entries\n"
	 "--json\tprint one object a line\n",
	 "raftfs log --since -5min\n"},
	{"top",
	 "[--batch] [--count N] [--interval TIME] [--sort COLUMN]\n"
	 "	       [--by LIST] [--json]",
	 "show the live load by node, user, program, path and daemon",
	 "-b, --batch\tprint one report after the other; the default in a "
	 "pipe\n"
	 "-n, --count N\tend after so many reports\n"
	 "-i, --interval TIME\ttime between reports; 2s by default\n"
	 "-o, --sort COLUMN\tsort by the column with this title, such as "
	 "cpu\n"
	 "--by LIST\tsum the load by some of user,program,path,host\n"
	 "--json\tprint one object a line\n",
	 "raftfs top\n"
	 "raftfs top --count 1 --interval 200ms --sort mem\n"},
	{"metrics", "", "print metrics of this node's daemons for Prometheus",
	 OPTION_JSON, "raftfs metrics\n"},
	{"init",
	 "[--cluster ID] [--name NAME] [--address A]\n"
	 "	       [--port P] [--data-dir DIR] [--chunk-dir DIR] [--keep-all]\n"
	 "	       [--no-window] [--replace [--force]]",
	 "make this host the first node of a new cluster, and start it",
	 "--cluster ID\tthe cluster's name; a random one by default\n"
	 OPTIONS_OF_DATA
	 "--no-window\tdo not keep deleted and overwritten files for a week\n"
	 "--replace\tleave the earlier cluster; keep role, disks and options\n"
	 "--force\tleave even if that cluster does not answer, or loses data\n" OPTIONS_OF_HOST,
	 "raftfs init\n"
	 "raftfs init --address 192.0.2.1 --data-dir /srv/raftfs\n"},
	{"join",
	 "[--name NAME] [--address A] [--port P]\n"
	 "	       [--data-dir DIR] [--no-space-check] [--replace "
	 "[--force]]\n"
	 "	       [--chunk-dir DIR] [--witness | --keep-all]\n"
	 "	       HOST[:PORT] TOKEN|-|--token-file FILE",
	 "make this host a node or a client, by a token",
	 "HOST[:PORT]\tany node, and its storage port if that is not 7102\n"
	 "TOKEN\tfrom init, invite or client add; - reads it from stdin\n"
	 "--witness\tvote, but keep file data only while a data node lacks it\n"
	 OPTIONS_OF_DATA
	 "--replace\ttake the place of the node that this host was\n"
	 "--force\twith --replace: even if that loses data\n"
	 "--no-space-check\tjoin although the disk seems too small\n"
	 "--token-file FILE\tread the token from this file\n" OPTIONS_OF_HOST,
	 "raftfs join n1 --token-file token\n"},
	{"leave", "[--force]",
	 "take this host out of its cluster, and set its data aside",
	 "--force\teven if the cluster loses data, or cannot be "
	 "reached\n" OPTION_JSON,
	 "raftfs leave\n"},
	{"rekey", "[-q] [CLIENT]", "give this node, or a client, a new key",
	 "CLIENT\tend its key, and print the command that makes a new one\n"
	 "-q, --quiet\twith CLIENT: print only the token\n" OPTION_JSON,
	 "raftfs rekey\n"
	 "raftfs rekey build7\n"},
	{"invite", "[--expires TIME] [-q] | --revoke",
	 "make a token with which one more node joins",
	 "--revoke\tend all unused tokens for nodes\n" OPTIONS_OF_TOKEN,
	 "raftfs invite\n"
	 "raftfs invite --expires 10min -q >token\n"},
	{"client",
	 "[list] | remove NAME\n"
	 "	       add NAME DIR|--time-only [--read-only] [--squash WHO]\n"
	 "	       [--anon-uid N] [--anon-gid N] [--expires TIME] [-q]",
	 "let hosts that are no nodes use a directory",
	 "list\tshow the clients and their rights\n"
	 "add\tmake DIR if it is missing, and a token for raftfs join\n"
	 "remove\tend the client's access on all nodes\n"
	 "--read-only\tthe client cannot change anything\n"
	 "--time-only\tit gets cluster time, but no files\n"
	 "--squash WHO\troot, all or none count as the anonymous user; root by default\n"
	 "--anon-uid N\tthe anonymous user; 65534 by default\n"
	 "--anon-gid N\tits group; 65534 by default\n" OPTIONS_OF_TOKEN,
	 "raftfs client add build7 /ci\n"
	 "raftfs client list\n"
	 "raftfs client remove build7\n"},
	{"scrub",
	 "[--no-wait] [--timeout TIME] [--json]\n"
	 "	       status | damaged [--copies N]",
	 "verify and repair all copies of file data now",
	 "status\tshow the last pass of each node, and one that runs\n"
	 "damaged\tlist the files of which no node has a sound copy\n"
	 "--copies N\tdamaged: also those with at most N sound copies\n"
	 "--no-wait\tonly begin the pass\n"
	 "--timeout TIME\tstop waiting after so long; the pass goes on\n"
	 "--json\tprint the table as JSON, or one object for each path\n",
	 "raftfs scrub\n"
	 "raftfs scrub damaged\n"},
	{"objects",
	 "[status] [--json] | check | damaged\n"
	 "	       on [--wait] [--force] | off [--no-wait] | adopt --force\n"
	 "	       checkpoint [--timeout TIME]\n"
	 "	       recover --endpoint URL --bucket NAME [--list] [OPTION...]\n"
	 "	       recover --replace [--force] [OPTION...]",
	 "keep file data in an S3 object store",
	 "status\tshow stored, cached and waiting bytes, and each node's access\n"
	 "check\ttry every needed permission with this node's configuration\n"
	 "damaged\tlist the files with data in missing or damaged objects\n"
	 "on\tbegin to upload; every node needs the section objects\n"
	 "off\tbring all data back to every node, then delete the objects\n"
	 "checkpoint\tstore the metadata in the bucket now; run it on the leader\n"
	 "adopt\ttake over the objects of the cluster that this one came from\n"
	 "recover\trebuild the cluster from the bucket\n"
	 "--wait\ton: end when all data is uploaded\n"
	 "--no-wait\toff: end when the change has begun\n"
	 "--timeout TIME\twait at most so long; the work continues\n"
	 "-f, --force\tadopt: the other cluster is gone; on: the bucket is lost\n"
	 "--endpoint URL, --bucket NAME\trecover: the store, as in raftfs.conf\n"
	 "--prefix TEXT, --region NAME\trecover: the same\n"
	 "--ca FILE, --credentials FILE\trecover: the same\n"
	 "--encryption-key FILE\trecover: the same\n"
	 "--replace\trecover: on an old host, with its store; --force as for init\n"
	 "--list\trecover: only show the checkpoints and their age\n"
	 "--generation ID, --checkpoint ID\trecover: choose from that list\n"
	 "--name NAME, --address HOST\trecover: as for init\n"
	 "--port PORT, --data-dir DIR\trecover: as for init\n"
	 "--chunk-dir DIR\trecover: an absolute path, as for init\n"
	 "--keep-all\trecover: the node downloads all data, and keeps it\n"
	 OPTION_JSON,
	 "raftfs objects check\n"
	 "raftfs objects on --wait\n"
	 "raftfs objects recover --endpoint https://s3.example --bucket files\n"
	 "raftfs objects\n"},
	{"keygen", "FILE", "make a node key; prints the line for raftfs.conf",
	 "FILE\tgets the secret key; it must not exist\n" OPTION_JSON,
	 "raftfs keygen node.key\n"},
	{"cluster",
	 "up [--nodes N] [--witnesses N] [--dir D] [--base-port P]\n"
	 "	          [--no-window]\n"
	 "	       down|status [--dir D]\n"
	 "	       kill NODE [DAEMON] | pause|resume|restart NODE "
	 "[--dir D]\n"
	 "	       add [NODE] [--witness] | remove NODE [--dir D]",
	 "run a cluster on this machine for trials and development",
	 "up\tmake the cluster if it is missing, and run its nodes\n"
	 "down, status\tstop all nodes; show their health\n"
	 "kill\tsend SIGKILL to raftd, or to another daemon or the "
	 "supervisor\n"
	 "pause, resume\tstop and continue the processes of a node\n"
	 "restart\tstop a node in order, and start it again\n"
	 "add, remove\tchange the members of the local cluster\n"
	 "--dir D\tthe cluster's directory; ./raftfs-cluster by default\n"
	 "--nodes N\tup: how many nodes; 3 by default\n"
	 "--witnesses N\tup: how many of them, the last ones, are witnesses\n"
	 "--witness\tadd: the new node is a witness\n"
	 "--base-port P\tup: the first port; 7100 by default\n"
	 "--no-window\tup: do not keep deleted and overwritten files\n" OPTION_JSON,
	 "raftfs cluster up --nodes 3 --dir /tmp/c\n"
	 "raftfs cluster kill n1 --dir /tmp/c\n"
	 "raftfs cluster down --dir /tmp/c\n"},
	{"probes", "[show|on|off]",
	 "draw what the eBPF probes measure, or switch the costly ones",
	 "show\tdraw the measurements of the nodes on this host; needs "
	 "root\n"
	 "on, off\tstart or stop the probes for writes and for the cost of "
	 "daemons\n" OPTION_JSON,
	 "raftfs probes on\n"
	 "raftfs probes show\n"},
	{"config", "check [FILE] | show [-u] [FILE] | diff FILE FILE",
	 "check a configuration, show it with all defaults, compare two",
	 "check\treport every error with its line\n"
	 "show\tprint the configuration with all defaults\n"
	 "diff\tshow the options in which two nodes differ\n"
	 "-u\tshow: print units such as 60s and 1MiB, also in a "
	 "pipe\n" OPTION_JSON,
	 "raftfs config check\n"
	 "raftfs config show -u /etc/raftfs/raftfs.conf\n"},
};

const struct usage_command *usage_at(size_t index)
{
	return index < sizeof(commands) / sizeof(commands[0]) ? &commands[index]
							      : NULL;
}

const struct usage_command *usage_find(const char *name)
{
	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
		if (strcmp(commands[i].name, name) == 0)
			return &commands[i];
	return NULL;
}

/* The line of the command's options whose term has this word; or NULL. */
static const char *find_option(const struct usage_command *command,
			       const char *option)
{
	const char *line = command->options;

	for (const char *at = line; *at != '\0'; at++) {
		const size_t word = strcspn(at, " ,\t");

		if (word == strlen(option) && strncmp(at, option, word) == 0)
			return line;
		at += word;
		if (*at == '\t') {
			at = strchr(at, '\n');
			line = at + 1;
		}
	}
	return NULL;
}

bool usage_has_json(const struct usage_command *command)
{
	return find_option(command, "--json") != NULL;
}

void usage_explain(const char *name, const char *option, char *text,
		   size_t bytes)
{
	const struct usage_command *command = usage_find(name);
	const char *line =
		command != NULL ? find_option(command, option) : NULL;

	text[0] = '\0';
	if (line == NULL)
		return;
	const char *meaning = strchr(line, '\t') + 1;

	snprintf(text, bytes, "%.*s: %.*s", (int)(meaning - 1 - line), line,
		 (int)strcspn(meaning, "\n"), meaning);
}

void usage_print(const char *name, FILE *out)
{
	if (name != NULL && usage_find(name) != NULL)
		fprintf(out, "usage: raftfs [options] %s %s\n", name,
			usage_find(name)->operands);
	else
		fputs("usage: raftfs [options] COMMAND ...; \"raftfs --help\" "
		      "lists them\n",
		      out);
}

/* Prints one line of usage_command.options, and returns the next. */
static const char *print_option(const char *line)
{
	const int term = (int)strcspn(line, "\t");
	int column = printf("  %-*.*s ", TERM_COLUMNS - 4, term, line);

	for (line += term; *line != '\n';) {
		const int word = (int)strcspn(++line, " \n");

		if (column + 1 + word > USAGE_COLUMNS)
			column = printf("\n%*s", TERM_COLUMNS - 1, "") - 1;
		column += printf(" %.*s", word, line);
		line += word;
	}
	printf("\n");
	return line + 1;
}

void usage_help(const char *name)
{
	const struct usage_command *command =
		name != NULL ? usage_find(name) : NULL;

	usage_print(name, stdout);
	if (command == NULL)
		return;
	printf("\n%c%s.\n\n", toupper(command->purpose[0]),
	       command->purpose + 1);
	for (const char *line = command->options; *line != '\0';)
		line = print_option(line);
	print_option("--help\tprint this text\n");
	printf("\nExamples:\n");
	for (const char *line = command->examples; *line != '\0';
	     line = strchr(line, '\n') + 1)
		printf("  %.*s\n", (int)strcspn(line, "\n"), line);
	/* raftfs-metrics(7) lists the series; it is not the command's page. */
	printf("\n\"raftfs --help\" has the options that select a cluster.\n"
	       "More: man raftfs-%s\n",
	       strcmp(name, "metrics") == 0 ? "status" : name);
}

void usage_print_json(const char *name)
{
	const struct usage_command *command;

	for (size_t i = 0; (command = usage_at(i)) != NULL; i++)
		if (name == NULL || strcmp(name, command->name) == 0)
			result_print(
				"help", NULL,
				result_text("command", command->name),
				result_text("operands", command->operands),
				result_text("purpose", command->purpose),
				result_text("options", command->options),
				result_text("examples", command->examples));
}

# The choice of an S3 server. SERVER=seaweedfs or SERVER=radosgw makes it by hand, and
# WEED names SeaweedFS's program. SeaweedFS is the lighter one, but Debian lacks it.
# shellcheck shell=sh

weed=$(realpath -m "${WEED:-${B:-build}/seaweedfs/bin/weed}")
if [ -n "${WEED:-}" ] || [ -x "$weed" ] || command -v micromamba >/dev/null; then
	: "${SERVER:=seaweedfs}"
fi
case ${SERVER:=radosgw} in
seaweedfs | radosgw) ;;
*)
	echo "SERVER=$SERVER: expected seaweedfs or radosgw" >&2
	exit 2
	;;
esac

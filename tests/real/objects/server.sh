# The choice of an S3 server. SERVER=seaweedfs, minio or radosgw makes it by hand, and
# WEED and MINIO name the programs of the first two. They are lighter, but Debian lacks them.
# shellcheck shell=sh

weed=$(realpath -m "${WEED:-${B:-build}/seaweedfs/bin/weed}")
# shellcheck disable=SC2034 # for minio.sh and install.sh
minio=$(realpath -m "${MINIO:-${B:-build}/minio/bin/minio}")
if [ -n "${WEED:-}" ] || [ -x "$weed" ] || command -v micromamba >/dev/null; then
	: "${SERVER:=seaweedfs}"
fi
case ${SERVER:=radosgw} in
seaweedfs | minio | radosgw) ;;
*)
	echo "SERVER=$SERVER: expected seaweedfs, minio or radosgw" >&2
	exit 2
	;;
esac

# apt with a state of its own. It installs nothing, and the host's sources need not name the release.
# shellcheck shell=bash

apt_own() { # get|cache arguments...
	"apt-$1" -o Dir::Etc::SourceList="$apt_dir/sources.list" -o Dir::Etc::SourceParts=- \
		-o Dir::State="$apt_dir" -o Dir::State::status=/dev/null -o Dir::Cache="$apt_dir" \
		-o Acquire::Languages=none -o Acquire::Retries=3 -o Debug::NoLocking=1 \
		-o APT::Architecture="$apt_architecture" -o APT::Architectures="$apt_architecture" \
		-o APT::Sandbox::User="$(id -un)" "${@:2}"
}

apt_use() { # DIR architecture "RELEASE COMPONENT..."...
	local mirror source
	apt_dir=$1 apt_architecture=$2
	mirror=$(sh "$(dirname "${BASH_SOURCE[0]}")/../../runner/mirror.sh")
	rm -rf "$apt_dir"
	mkdir -p "$apt_dir/lists/partial"
	for source in "${@:3}"; do
		echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $source"
	done >"$apt_dir/sources.list"
	apt_own get -qq update
}

apt_kernel() { apt_own cache depends "linux-image-$1" | awk '/Depends: linux-image/ { print $2 }'; } # flavour

# DIR appears only when it is complete.
apt_unpack() { # DIR package...
	local deb
	(cd "$apt_dir" && apt_own get -qq download "${@:2}")
	for deb in "$apt_dir"/*.deb; do dpkg-deb -x "$deb" "$apt_dir/files" && rm "$deb" || return; done
	mv -T "$apt_dir/files" "$1"
}

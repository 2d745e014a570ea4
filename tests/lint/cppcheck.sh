#!/bin/sh
# cppcheck over some files: $1 is the build directory, the rest are sources.
#
# cppcheck reads no system header, so it gets the macros that decide whether a file can be
# parsed. With -D it checks one configuration, and reports a file that it must skip.
build=$1
shift
exec cppcheck --quiet --error-exitcode=1 --enable=warning,portability --inline-suppr \
	--std=c11 -j 2 -I. -I"$build" -I"$build/proto" \
	-DPROTOBUF_C_VERSION_NUMBER=1004001 -DPROTOBUF_C_MIN_COMPILER_VERSION=1000000 \
	-DPROTOBUF_C__BEGIN_DECLS= -DPROTOBUF_C__END_DECLS= \
	'-DPROTOBUF_C__FORCE_ENUM_TO_BE_INT_SIZE(name)=' '-D__has_include(header)=0' \
	-D__x86_64__ --suppress=missingIncludeSystem --suppress=normalCheckLevelMaxBranches \
	--library=tests/lint/cppcheck.cfg --suppressions-list=tests/lint/cppcheck.txt "$@"

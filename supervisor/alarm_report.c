/* Holds a copy of the report, and the time at which it came. */
#include "supervisor/alarm_report.h"

#include "proto/alarm_status.h"

static DistributedFs__AlarmStatus *kept;
static int64_t taken_raw_ns;

enum rfs_err alarm_report_take(const DistributedFs__AlarmStatus *report,
			       int64_t now_raw_ns)
{
	uint8_t image[ALARM_STATUS_BYTES_MAX];

	if (report == NULL || distributed_fs__alarm_status__get_packed_size(
				      report) > sizeof(image))
		return RFS_ERR_INVALID;
	DistributedFs__AlarmStatus *copy = distributed_fs__alarm_status__unpack(
		NULL, distributed_fs__alarm_status__pack(report, image), image);

	if (copy == NULL)
		return RFS_ERR_NOMEM;
	if (kept != NULL)
		distributed_fs__alarm_status__free_unpacked(kept, NULL);
	kept = copy;
	taken_raw_ns = now_raw_ns;
	return RFS_ERR_OK;
}

DistributedFs__AlarmStatus *alarm_report_get(int64_t now_raw_ns)
{
	if (kept != NULL)
		kept->age_ns = now_raw_ns - taken_raw_ns;
	return kept;
}

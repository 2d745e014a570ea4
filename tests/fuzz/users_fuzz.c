/* Fuzz target: any sequence of commands by root and three users. The state
 * machine must allow and refuse what Linux does. libFuzzer's entry point. */
#include "tests/unit/storaged/usersmodel.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
	usersmodel_run(data, bytes);
	return 0;
}

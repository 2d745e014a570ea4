/* Includes the page's files by the assembler. */
#include "services/monitor/assets.h"

#define ASSET(name, file)                                                      \
	__asm__(".pushsection .rodata\n"                                       \
		".global " name "\n" name ":\n"                                \
		".incbin \"services/monitor/page/" file "\"\n"                 \
		".byte 0\n"                                                    \
		".popsection")

ASSET("assets_html", "index.html");
ASSET("assets_style", "page.css");
ASSET("assets_script", "page.js");
ASSET("assets_charts", "charts.js");
ASSET("assets_elements", "elements.js");

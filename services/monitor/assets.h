/* The files of services/monitor/page as strings. */
#ifndef RAFTFS_SERVICES_MONITOR_ASSETS_H
#define RAFTFS_SERVICES_MONITOR_ASSETS_H

extern const char assets_html[];
extern const char assets_style[];
extern const char assets_script[];
extern const char assets_charts[];
extern const char assets_elements[];

#endif

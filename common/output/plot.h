/* Curves over time, drawn with characters or as SVG. */
#ifndef RAFTFS_COMMON_OUTPUT_PLOT_H
#define RAFTFS_COMMON_OUTPUT_PLOT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#define PLOT_TITLE_BYTES 96

/* One curve of `count` points. ago_s[i] is the age of point i in seconds, and
 * the oldest point comes first. A value of NaN leaves a gap. The caller owns
 * both arrays. */
struct plot_curve {
	char title[PLOT_TITLE_BYTES];
	const char *unit;
	size_t count;
	const double *ago_s;
	double *value;
};

/* Draws the curve in about 16 lines of text. If the curve has no values, it
 * prints a message instead. */
void plot_text(FILE *out, const struct plot_curve *curve);

/* Writes an SVG document with one panel for each curve, one below the other. */
void plot_svg(FILE *out, const struct plot_curve *curves, size_t count);

#endif

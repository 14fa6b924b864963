/* Estimates from a sample, with their 95 % confidence intervals. NaN stands for what cannot be estimated. */
#pragma once

#include <stddef.h>

struct estimate {
    double value, low, high;
};

/* The interval holds for every distribution, and needs 6 values. NaN counts as larger than all others. Sorts the values. */
struct estimate estimate_median(double *values, size_t count);
/* The same for any share between 0 and 1, such as 0.99. It interpolates between two values. An end of the interval is
 * NaN if there are too few values: the upper one of 0.99 needs 368. */
struct estimate estimate_percentile(double *values, size_t count, double share);
/* The interval is Student's, and needs 2 values. */
struct estimate estimate_mean(const double *values, size_t count);
double student_quantile(size_t degrees); /* the half width of an interval, in standard errors */

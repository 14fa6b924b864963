/* Estimates from a sample, with their 95 % confidence intervals. NaN stands for what cannot be estimated. */
#pragma once

#include <stddef.h>

struct estimate {
    double value, low, high;
};

/* The interval holds for every distribution, and needs 6 values. NaN counts as larger than all others. Sorts the values. */
struct estimate estimate_median(double *values, size_t count);
/* The interval is Student's, and needs 2 values. */
struct estimate estimate_mean(const double *values, size_t count);

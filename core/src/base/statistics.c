/* See statistics.h. */
#include "base/statistics.h"

#include "base/order.h"
#include "base/real.h"

#define EXACT_MAX 1000 /* values for which an interval is computed exactly; beyond, from the normal distribution */
#define OUTSIDE 0.025  /* the probability outside each end of an interval */
#define DEVIATIONS 1.959963984540054 /* the same, in standard deviations */
#define TINY (-100)                  /* the logarithm of a chance that adds nothing */
#define HALF_PI 1.5707963267948966
#define NO_ESTIMATE __builtin_nan("")

static int nan_last(const void *a, const void *b) {
    double x = *(const double *)a, y = *(const double *)b;
    if (x != x || y != y) return (x != x) - (y != y);
    return (x > y) - (x < y);
}

/* The rank, from 1, of the lower end of a percentile's 95 % confidence interval among n sorted values. This is the 2.5 %
 * quantile of the binomial distribution, and holds for every distribution of the values. 0: n is too small. */
static size_t lower_rank(size_t n, double share) {
    double chance = (double)n * real_log(1 - share), sum = 0; /* the logarithm: it may be tiny */
    size_t k = 0;
    for (; k < n && (sum += chance < TINY ? 0 : real_exp(chance)) <= OUTSIDE; k++)
        chance += real_log((double)(n - k) / (double)(k + 1) * share / (1 - share));
    return k;
}

struct estimate estimate_percentile(double *values, size_t count, double share) {
    struct estimate e = {NO_ESTIMATE, NO_ESTIMATE, NO_ESTIMATE};
    if (!count) return e;
    size_t below = lower_rank(count, share), above = lower_rank(count, 1 - share);
    double place = share * (double)(count - 1), part = place - (double)(size_t)place;
    sort_stable(values, count, sizeof *values, nan_last);
    const double *at = values + (size_t)place;
    e.value = part > 0 && at[0] != at[1] ? (1 - part) * at[0] + part * at[1] : at[0];
    if (below) e.low = values[below - 1];
    if (above) e.high = values[count - above];
    return e;
}

struct estimate estimate_median(double *values, size_t count) {
    return estimate_percentile(values, count, 0.5);
}

static double cosine_of(double angle) {
    return real_cos_turn(angle / (4 * HALF_PI));
}

/* The probability that |T| < sqrt(degrees) tan(angle), for Student's T. With c = cos(angle), it is a finite series in c^2,
 * whose form depends on whether the degrees of freedom are even. */
static double student_within(double angle, size_t degrees) {
    double c = cosine_of(angle), sum = 0, term = degrees % 2 ? c : 1;
    for (size_t k = 2 + degrees % 2; k <= degrees; k += 2) {
        sum += term;
        term *= c * c * (double)(k - 1) / (double)k;
    }
    sum *= cosine_of(HALF_PI - angle);
    return degrees % 2 ? (angle + sum) / HALF_PI : sum;
}

double student_quantile(size_t degrees) {
    const double z = DEVIATIONS, zz = z * z, n = (double)degrees;
    if (degrees > EXACT_MAX) return z + z * (zz + 1) / (4 * n) + z * ((5 * zz + 16) * zz + 3) / (96 * n * n);
    double low = 0, high = HALF_PI;
    for (int i = 0; i < 48; i++) {
        double middle = (low + high) / 2;
        *(student_within(middle, degrees) < 1 - 2 * OUTSIDE ? &low : &high) = middle;
    }
    return real_sqrt(n) * cosine_of(HALF_PI - low) / cosine_of(low);
}

/* It sums the distances from the first value, so that equal values have exactly their mean. */
struct estimate estimate_mean(const double *values, size_t count) {
    struct estimate e = {NO_ESTIMATE, NO_ESTIMATE, NO_ESTIMATE};
    double sum = 0, squares = 0, n = (double)count;
    for (size_t i = 0; i < count; i++) sum += values[i] - values[0];
    if (count) e.value = values[0] + sum / n;
    if (count < 2) return e;
    for (size_t i = 0; i < count; i++) squares += (values[i] - e.value) * (values[i] - e.value);
    double half = squares > 0 ? student_quantile(count - 1) * real_sqrt(squares / (n - 1) / n) : 0;
    e.low = e.value - half;
    e.high = e.value + half;
    return e;
}

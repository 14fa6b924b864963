/* See statistics.h. */
#include "base/statistics.h"

#include "base/order.h"
#include "base/real.h"

#define EXACT_MAX 1000 /* values for which an interval is computed exactly; beyond, from the normal distribution */
#define OUTSIDE 0.025  /* the probability outside each end of an interval */
#define DEVIATIONS 1.959963984540054 /* the same, in standard deviations */
#define HALF_PI 1.5707963267948966
#define NO_ESTIMATE __builtin_nan("")

static int nan_last(const void *a, const void *b) {
    double x = *(const double *)a, y = *(const double *)b;
    if (x != x || y != y) return (x != x) - (y != y);
    return (x > y) - (x < y);
}

/* How many of n sorted values lie outside the median's 95 % confidence interval, at each end. This is the 2.5 %
 * quantile of the heads in n coin tosses, which holds for every distribution. 0: n is too small. */
static size_t values_outside(size_t n) {
    if (n > EXACT_MAX) return (size_t)(((double)n - DEVIATIONS * real_sqrt((double)n)) / 2);
    double chance = 1, sum = 0;
    for (size_t i = 0; i < n; i++) chance /= 2;
    size_t k = 0;
    while ((sum += chance) <= OUTSIDE) {
        chance *= (double)(n - k) / (double)(k + 1);
        k++;
    }
    return k;
}

struct estimate estimate_median(double *values, size_t count) {
    struct estimate e = {NO_ESTIMATE, NO_ESTIMATE, NO_ESTIMATE};
    size_t outside = values_outside(count);
    sort_stable(values, count, sizeof *values, nan_last);
    if (count) e.value = (values[(count - 1) / 2] + values[count / 2]) / 2;
    if (outside) e.low = values[outside - 1], e.high = values[count - outside];
    return e;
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

/* The half width of an interval, in standard errors. */
static double student_quantile(size_t degrees) {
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

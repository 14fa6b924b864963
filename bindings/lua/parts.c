/* Hand-written wrappers, for functions that need another signature than the generated one, or more speed. */
#include <math.h>
#include <string.h>

#include "face.h"

#define FACE_CLUSTER "quorate.cluster"
#define FACE_RING "quorate.ring"
#define FACE_MIXTURE "quorate.mixture"

/* --- clusters --- */

/* _value(node, key). Returns nothing if the node has no such value, which is not an error. */
static int cluster_value(lua_State *L) {
    qrt_cluster *c = face_handle(L, 1, FACE_CLUSTER);
    size_t key_size, size;
    const uint8_t *data;
    const char *key = face_bytes(L, 3, "a key", &key_size);
    uint16_t nodes = 0, node = face_node(L, 2);
    qrt_cluster_size(c, &nodes); /* first, because every call clears the last error */
    qrt_status s = qrt_cluster_value(c, node, (const uint8_t *)key, key_size, &data, &size);
    if (s == QRT_ENOTFOUND && node && node <= nodes) return 0;
    if (s) return face_fail(L, s, c);
    lua_pushlstring(L, (const char *)data, size);
    return 1;
}

/* --- rings --- */

/* Pushes the node of the key (a string or an integer) at that index. Returns like a wrapper: 1, or the error
 * results. */
static int push_node(lua_State *L, int index) {
    uint32_t slot = 0;
    size_t size;
    const char *key = lua_isinteger(L, index) ? NULL : face_bytes(L, index, "a key", &size);
    qrt_ring *r = face_still(L, 1, FACE_RING);
    qrt_status s = key ? qrt_ring_lookup(r, (const uint8_t *)key, size, &slot, NULL)
                       : qrt_ring_lookup_many(r, &(uint64_t){(uint64_t)lua_tointeger(L, index)}, 1, &slot);
    if (s) return face_fail(L, s, r);
    lua_pushstring(L, qrt_ring_node(r, slot));
    return 1;
}

static int ring_lookup(lua_State *L) {
    face_at_most(L, 2, "lookup", "");
    face_handle(L, 1, FACE_RING);
    return push_node(L, 2);
}

/* lookup_many(keys): their nodes, in order. */
static int ring_lookup_many(lua_State *L) {
    face_at_most(L, 2, "lookup_many", "");
    face_handle(L, 1, FACE_RING);
    luaL_checktype(L, 2, LUA_TTABLE);
    lua_Integer length = luaL_len(L, 2);
    lua_createtable(L, length < INT32_MAX ? (int)length : 0, 0);
    for (lua_Integer i = 1; i <= length; i++) {
        lua_geti(L, 2, i);
        if (push_node(L, lua_gettop(L)) != 1) return 3;
        lua_rawseti(L, -3, i);
        lua_pop(L, 1);
    }
    return 1;
}

/* jump(key, buckets) */
static int jump(lua_State *L) {
    face_at_most(L, 2, "jump", "");
    uint64_t key = (uint64_t)luaL_checkinteger(L, 1);
    uint32_t bucket, buckets = (uint32_t)face_integer(L, 2, "a number of buckets", 0, UINT32_MAX);
    qrt_status s = qrt_jump_many(&key, 1, buckets, &bucket);
    if (s) return face_fail(L, s, NULL);
    lua_pushinteger(L, bucket);
    return 1;
}

/* observe(time, value), or observe(time, {sample}) for a mixture. Returns the detector, so calls can be chained. */
static int detector_observe(lua_State *L) {
    face_at_most(L, 3, "observe", "");
    qrt_detector *d = face_handle(L, 1, "quorate.detector");
    int64_t time = face_time(L, 2);
    size_t size = FACE_ANY;
    const double *sample = lua_istable(L, 3) ? face_list(L, 3, "a sample", FACE_DOUBLE, &size) : NULL;
    face_still(L, 1, "quorate.detector");
    qrt_status s = sample ? qrt_detector_observe_vector(d, time, sample, size)
                          : qrt_detector_observe(d, time, luaL_optnumber(L, 3, NAN));
    face_warn();
    if (s) return face_fail(L, s, d);
    lua_settop(L, 1);
    return 1;
}

/* Does not compute the suspicion level, which is slower. */
static int detector_suspected(lua_State *L) {
    face_at_most(L, 2, "suspected", "");
    qrt_detector *d = face_handle(L, 1, "quorate.detector");
    bool suspected = false;
    qrt_status s = qrt_detector_evaluate(d, face_time(L, 2), NULL, &suspected);
    if (s) return face_fail(L, s, d);
    lua_pushboolean(L, suspected);
    return 1;
}

/* --- mixtures: k components of d dimensions --- */

static qrt_mixture_info info_of(lua_State *L, qrt_mixture *m) {
    qrt_mixture_info info = {0};
    qrt_status s = qrt_mixture_info_get(m, &info);
    if (s) face_fail(L, s, m);
    return info;
}

static size_t block_of(const qrt_mixture_info *info) {
    return info->diagonal ? info->dimensions : (size_t)info->dimensions * info->dimensions;
}

size_t face_rows(lua_State *L, size_t numbers) {
    uint32_t dimensions = info_of(L, face_handle(L, 1, FACE_MIXTURE)).dimensions;
    if (numbers % dimensions)
        face_raise(L, "samples have %d dimensions each, and here are %zu numbers", (int)dimensions, numbers);
    return numbers / dimensions;
}

/* _set(weights, means, covariances) */
static int mixture_set(lua_State *L) {
    qrt_mixture *m = face_handle(L, 1, FACE_MIXTURE);
    qrt_mixture_info info = info_of(L, m);
    size_t k = info.components, means = k * info.dimensions, covariances = k * block_of(&info);
    lua_settop(L, 4);
    const double *lists[] = {face_list(L, 2, "weights", FACE_DOUBLE, &k), face_list(L, 3, "means", FACE_DOUBLE, &means),
                             face_list(L, 4, "covariances", FACE_DOUBLE, &covariances)};
    qrt_status s = qrt_mixture_set(face_still(L, 1, FACE_MIXTURE), lists[0], lists[1], lists[2]);
    return s ? face_fail(L, s, m) : 0;
}

/* info(): what was fitted, flat arrays row by row */
static int mixture_info(lua_State *L) {
    face_at_most(L, 1, "info", "");
    qrt_mixture *m = face_handle(L, 1, FACE_MIXTURE);
    qrt_mixture_info info = info_of(L, m);
    size_t k = info.components;
    uint8_t *failed = face_array(L, k, 1);
    size_t counts[] = {k, k * info.dimensions, k * block_of(&info)};
    double *weights = face_array(L, counts[0] + counts[1] + counts[2], sizeof *weights);
    double *means = weights + counts[0], *covariances = means + counts[1];
    info = info_of(L, face_still(L, 1, FACE_MIXTURE));
    qrt_status s = qrt_mixture_failed(m, failed);
    if (s) return face_fail(L, s, m);
    memcpy(weights, info.weights, counts[0] * sizeof *weights); /* see face_keep */
    memcpy(means, info.means, counts[1] * sizeof *means);
    memcpy(covariances, info.covariances, counts[2] * sizeof *covariances);
    lua_createtable(L, 0, 8);
    lua_pushinteger(L, info.iterations), lua_setfield(L, -2, "iterations");
    lua_pushboolean(L, info.converged), lua_setfield(L, -2, "converged");
    lua_pushboolean(L, info.fitted), lua_setfield(L, -2, "fitted");
    lua_pushnumber(L, info.log_likelihood), lua_setfield(L, -2, "log_likelihood");
    face_push_list(L, weights, FACE_DOUBLE, counts[0]), lua_setfield(L, -2, "weights");
    face_push_list(L, means, FACE_DOUBLE, counts[1]), lua_setfield(L, -2, "means");
    face_push_list(L, covariances, FACE_DOUBLE, counts[2]), lua_setfield(L, -2, "covariances");
    face_push_list(L, failed, FACE_FLAG, k), lua_setfield(L, -2, "failed");
    return 1;
}

void parts_open(lua_State *L) {
    static const luaL_Reg cluster[] = {{"_value", cluster_value}, {NULL, NULL}};
    static const luaL_Reg ring[] = {{"lookup", ring_lookup}, {"lookup_many", ring_lookup_many}, {NULL, NULL}};
    static const luaL_Reg detector[] = {{"observe", detector_observe}, {"suspected", detector_suspected}, {NULL, NULL}};
    static const luaL_Reg mixture[] = {{"_set", mixture_set}, {"info", mixture_info}, {NULL, NULL}};
    static const luaL_Reg functions[] = {{"jump", jump}, {NULL, NULL}};
    luaL_setfuncs(L, functions, 0);
    face_type(L, FACE_CLUSTER, cluster, NULL);
    face_type(L, FACE_RING, ring, NULL);
    face_type(L, FACE_MIXTURE, mixture, NULL);
    face_type(L, "quorate.detector", detector, NULL);
    lua_pop(L, 4);
}

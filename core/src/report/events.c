/* See events.h. */
#include "report/events.h"

#define ANY_DETAIL (-1)

/* The first row that fits wins. */
static const struct {
    uint8_t kind;
    int8_t detail;
    struct event_phrase phrase;
} phrases[] = {
    {QRT_KIND_TIMER, ANY_DETAIL, {.does = "is woken by a timer", .label = "timer rings"}},
    {QRT_KIND_PERSIST, ANY_DETAIL, {.does = "writes"}},
    {QRT_KIND_STORED, ANY_DETAIL, {.does = "learns that a write is durable", .label = "written"}},
    {QRT_KIND_PROPOSE, ANY_DETAIL, {.does = "receives a proposal"}},
    {QRT_KIND_TRUNCATE, ANY_DETAIL, {.does = "cuts its log from", .object = EVENT_OF_INDEX, .bad = true}},
    {QRT_KIND_CHECKPOINT, ANY_DETAIL, {.does = "takes a snapshot up to", .object = EVENT_OF_INDEX}},
    {QRT_KIND_RESTORE, ANY_DETAIL, {.does = "restores a snapshot up to", .object = EVENT_OF_INDEX}},
    {QRT_KIND_MEMBERS, ANY_DETAIL, {.does = "has other voters from", .object = EVENT_OF_INDEX}},
    {QRT_KIND_OPINION, 0, {.does = "trusts", .object = EVENT_OF_PEER}},
    {QRT_KIND_OPINION, ANY_DETAIL, {.does = "suspects", .object = EVENT_OF_PEER}},
    {QRT_KIND_CRITICAL, QRT_CRITICAL_ENTER, {.does = "enters the critical section"}},
    {QRT_KIND_CRITICAL, ANY_DETAIL, {.does = "leaves the critical section"}},
    {QRT_KIND_PAUSE, ANY_DETAIL, {.does = "is paused", .bad = true}},
    {QRT_KIND_RESUME, ANY_DETAIL, {.does = "resumes"}},
    {QRT_KIND_RAISE, ANY_DETAIL, {.does = "raises an error", .bad = true}},
    {QRT_KIND_REJECT, ANY_DETAIL, {.does = "rejects bytes of", .object = EVENT_OF_PEER, .bad = true}},
    {QRT_KIND_LIE, ANY_DETAIL, {.does = "sends false data to", .object = EVENT_OF_PEER, .bad = true}},
    {QRT_KIND_ROOM, 0, {.does = "has room on its disk", .label = "disk has room"}},
    {QRT_KIND_ROOM, ANY_DETAIL, {.does = "has a full disk", .bad = true, .label = "disk is full"}},
};

const struct event_phrase *event_phrase(const qrt_event *e) {
    for (size_t i = 0; i < sizeof phrases / sizeof *phrases; i++)
        if (phrases[i].kind == e->kind && (phrases[i].detail == ANY_DETAIL || phrases[i].detail == e->detail))
            return &phrases[i].phrase;
    return NULL;
}

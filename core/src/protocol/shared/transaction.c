#include "protocol/shared/transaction.h"

#include "base/hash.h"
#include "base/random.h"

const struct word transaction_words[] = {
    {QRT_KIND_VOTE, QRT_VOTE_YES, "votes yes"},
    {QRT_KIND_VOTE, QRT_VOTE_NO, "votes no"},
    {QRT_KIND_VOTE, QRT_VOTE_READ_ONLY, "votes read-only"},
    {QRT_KIND_DECIDE, 1, "decides: commit"},
    {QRT_KIND_DECIDE, 2, "decides: abort"},
    {QRT_KIND_STATE, QRT_TRANSACTION_BEGUN, "begins"},
    {QRT_KIND_STATE, QRT_TRANSACTION_PREPARED, "prepared"},
    {QRT_KIND_STATE, QRT_TRANSACTION_COMMITTED, "committed"},
    {QRT_KIND_STATE, QRT_TRANSACTION_ABORTED, "aborted"},
    {QRT_KIND_STATE, QRT_TRANSACTION_BLOCKED, "blocked", false, true},
    {QRT_KIND_STATE, QRT_TRANSACTION_PRECOMMITTED, "precommitted"},
    {QRT_KIND_STATE, QRT_TRANSACTION_TERMINATING, "terminating"},
    {0},
};

static const uint8_t MAGIC[8] = {0x89, 'q', 'r', 't', 't', 'x', 0x1a, 1};

bool transaction_is_listed(struct bytes data) {
    return data.size >= sizeof MAGIC && !memcmp(data.data, MAGIC, sizeof MAGIC);
}

static bool vote_is_known(uint8_t vote) {
    return vote >= QRT_VOTE_YES && vote <= QRT_VOTE_READ_ONLY;
}

bool transaction_encode(const struct transaction_part *parts, size_t count, struct buffer *out) {
    size_t size = sizeof MAGIC + 2;
    if (!count || count > MEMBERS_MAX) return false;
    for (size_t i = 0; i < count; i++) {
        if (!vote_is_known(parts[i].vote) || (i && parts[i].node <= parts[i - 1].node)) return false;
        size += 7 + (size_t)parts[i].work.size;
    }
    if (size > TRANSACTION_DATA_MAX) return false;
    struct writer w = writer_of(buffer_extend(out, size), size);
    writer_put(&w, MAGIC, sizeof MAGIC);
    write_u16(&w, (uint16_t)count);
    for (size_t i = 0; i < count; i++) {
        write_u16(&w, parts[i].node);
        write_u8(&w, parts[i].vote);
        write_bytes(&w, parts[i].work);
    }
    return !w.failed;
}

void transaction_refused_by(const struct protocol_config *config, struct bytes work, uint32_t refusers,
                            struct buffer *out) {
    struct transaction_part parts[MEMBERS_MAX];
    for (uint16_t i = 0; i < config->member_count; i++, refusers >>= 1)
        parts[i] = (struct transaction_part){config->members[i], refusers & 1 ? QRT_VOTE_NO : QRT_VOTE_YES, work};
    transaction_encode(parts, config->member_count, out);
}

size_t transaction_parts(struct bytes data, struct transaction_part parts[MEMBERS_MAX]) {
    struct reader r = reader_of(bytes_of(data.data + sizeof MAGIC, data.size - sizeof MAGIC));
    uint16_t count = read_u16(&r);
    if (count > MEMBERS_MAX) return 0;
    for (uint16_t i = 0; i < count; i++) {
        parts[i].node = read_u16(&r);
        parts[i].vote = read_u8(&r);
        parts[i].work = read_bytes(&r);
    }
    return r.failed ? 0 : count;
}

static bool read_parts(struct bytes data, const struct members *members, uint16_t slot, struct transaction *out) {
    struct reader r = reader_of(bytes_of(data.data + sizeof MAGIC, data.size - sizeof MAGIC));
    uint16_t parts = read_u16(&r), before = 0;
    for (uint16_t i = 0; i < parts && !r.failed; i++) {
        uint16_t node = read_u16(&r);
        uint8_t vote = read_u8(&r);
        read_bytes(&r);
        int at = members_index(members, node);
        if (r.failed || at < 0 || node <= before || !vote_is_known(vote)) return false;
        set_add(&out->participants, at);
        if (vote != QRT_VOTE_READ_ONLY) set_add(&out->writers, at);
        if (at == slot) out->vote = vote;
        before = node;
    }
    return parts && !r.failed && !reader_left(&r);
}

bool transaction_is_refused(uint64_t digest, uint16_t node, double share) {
    return random_unit_of(random_mix(digest ^ node)) < share;
}

bool transaction_read(struct bytes data, const struct members *members, uint16_t slot, double refuse,
                      struct transaction *out) {
    *out = (struct transaction){.digest = hash_bytes(data.data, data.size, 0)};
    if (data.size > TRANSACTION_DATA_MAX) return false;
    if (transaction_is_listed(data)) return read_parts(data, members, slot, out);
    for (uint16_t i = 0; i < members->count; i++) set_add(&out->participants, i);
    out->writers = out->participants;
    out->vote = transaction_is_refused(out->digest, members->ids[slot], refuse) ? QRT_VOTE_NO : QRT_VOTE_YES;
    return true;
}

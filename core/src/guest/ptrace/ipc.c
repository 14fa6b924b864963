/* System V shared memory, semaphores and queues belong to one start of one node. The kernel makes each object without a
 * key. We keep the keys, invent the ids, and remove the objects when the program stops. A call that changes our list is
 * attempted at once, so that no other thread comes between.
 *
 * IPC_INFO fails, and IPC_STAT has real times and process ids. The objects stay if Quorate is killed. */
#include "guest/ptrace/tracer.h"

#ifdef PROGRAM_TRACING
#include <errno.h>
#include <sys/msg.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/syscall.h>

enum ipc_kind { KIND_MEMORY, KIND_SEMAPHORES, KIND_QUEUE };

struct ipc_object { /* its invented id is first_id plus its place in the list */
    enum ipc_kind kind;
    key_t key;
    int real;
    uint64_t size; /* bytes, or semaphores */
    bool removed;  /* memory keeps its id while it is attached */
};

static enum ipc_kind ipc_kind_of(const struct thread *t) {
    long call = call_of(t);
    if (call == SYS_shmget || call == SYS_shmat || call == SYS_shmctl) return KIND_MEMORY;
    if (call == SYS_msgget || call == SYS_msgsnd || call == SYS_msgrcv || call == SYS_msgctl) return KIND_QUEUE;
    return KIND_SEMAPHORES;
}

static struct ipc_object object_asked(const struct thread *t) {
    struct ipc_object o = {.kind = ipc_kind_of(t), .key = (key_t)argument(t, 0)};
    if (o.kind == KIND_MEMORY) o.size = argument(t, 1);
    if (o.kind == KIND_SEMAPHORES) o.size = (uint32_t)argument(t, 1);
    return o;
}

static int64_t note_object(struct tracer *p, struct thread *t, int64_t result) {
    if (result < 0) return result;
    size_t place = array_push(&p->objects, object_asked(t));
    p->objects.at[place].real = (int)result;
    return p->first_id + (int64_t)place;
}

void on_ipc_get(struct tracer *p, struct thread *t) {
    struct ipc_object asked = object_asked(t);
    uint64_t flags = argument(t, asked.kind == KIND_QUEUE ? 1 : 2);
    for (size_t i = 0; asked.key != IPC_PRIVATE && i < p->objects.count; i++) {
        const struct ipc_object *o = &p->objects.at[i];
        if (o->removed || o->kind != asked.kind || o->key != asked.key) continue;
        if (flags & IPC_CREAT && flags & IPC_EXCL) return thread_answer(t, -EEXIST);
        return thread_answer(t, asked.size > o->size ? -EINVAL : p->first_id + (int64_t)i);
    }
    if (asked.key != IPC_PRIVATE && !(flags & IPC_CREAT)) return thread_answer(t, -ENOENT);
    ahead_argument(t, 0, IPC_PRIVATE);
    ahead_then(t, note_object);
    attempt_until(p, t, NEVER);
}

/* NULL: the call names no object of this node. */
static struct ipc_object *object_given(const struct tracer *p, const struct thread *t) {
    size_t i = (size_t)(int)argument(t, 0) - (size_t)p->first_id;
    return i < p->objects.count && p->objects.at[i].kind == ipc_kind_of(t) ? &p->objects.at[i] : NULL;
}

void on_ipc_use(struct tracer *p, struct thread *t) {
    const struct ipc_object *o = object_given(p, t);
    if (!o) return thread_answer(t, -EINVAL);
    ahead_argument(t, 0, (uint64_t)o->real);
}

static int64_t note_control(struct tracer *p, struct thread *t, int64_t result) {
    if (result < 0) return result;
    struct ipc_object *o = object_given(p, t);
    int at = o->kind == KIND_SEMAPHORES ? 2 : 1, command = (int)argument(t, at);
    if (command == IPC_RMID) o->removed = true;
    if (command == IPC_STAT && !o->removed) thread_write(t, argument(t, at + 1), &o->key, sizeof o->key);
    return o->kind == KIND_SEMAPHORES && command == GETPID ? id_shown(p, (pid_t)result) : result;
}

void on_ipc_control(struct tracer *p, struct thread *t) {
    on_ipc_use(p, t);
    if (t->answered) return;
    ahead_then(t, note_control);
    attempt_until(p, t, NEVER);
}

void ipc_end(struct tracer *p) {
    for (size_t i = 0; i < p->objects.count; i++) {
        const struct ipc_object *o = &p->objects.at[i];
        if (o->removed) continue;
        if (o->kind == KIND_MEMORY) shmctl(o->real, IPC_RMID, NULL);
        if (o->kind == KIND_SEMAPHORES) semctl(o->real, 0, IPC_RMID);
        if (o->kind == KIND_QUEUE) msgctl(o->real, IPC_RMID, NULL);
    }
    array_free(&p->objects);
}
#endif

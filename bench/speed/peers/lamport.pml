/* lamport.py for spin. A state in which a clock exceeds CLOCK_MAX is counted, but has no steps. */
#define NODES 3
#define CLOCK_MAX 6
#define ACK 0
#define RELEASE 255 /* any other message is the clock of a request */
#define me _pid
#define LEFT ((me + 1) % NODES)
#define RIGHT ((me + 2) % NODES)
#define LINK(from, to) links[2 * (from) + ((to) + NODES - (from)) % NODES - 1]
#define REQUEST(of) requests[NODES * me + (of)]
#define PRECEDES(peer) (!REQUEST(peer) || NODES * REQUEST(me) + me < NODES * REQUEST(peer) + (peer))
#define CLOCKS_ARE_LOW (clock[0] <= CLOCK_MAX && clock[1] <= CLOCK_MAX && clock[2] <= CLOCK_MAX)

chan links[2 * NODES] = [3] of { byte };
byte clock[NODES] = 1, acks[NODES], requests[NODES * NODES];
bit inside[NODES];
hidden byte message;

inline send_all(what) { LINK(me, LEFT) ! what; LINK(me, RIGHT) ! what }
inline request() { REQUEST(me) = clock[me]; send_all(clock[me]) }
inline enter() { inside[me] = 1; assert(inside[0] + inside[1] + inside[2] == 1) }
inline leave() { REQUEST(me) = 0; acks[me] = 0; inside[me] = 0; send_all(RELEASE) }

inline on_message(sender) {
    LINK(sender, me) ? message;
    if
    :: message == ACK -> acks[me] = acks[me] | 1 << sender
    :: message == RELEASE -> REQUEST(sender) = 0
    :: else ->
        REQUEST(sender) = message;
        clock[me] = (message > clock[me] -> message : clock[me]) + 1;
        LINK(me, sender) ! ACK
    fi
}

#define MAY_ENTER (acks[me] == (1 << LEFT | 1 << RIGHT) && PRECEDES(LEFT) && PRECEDES(RIGHT))

active [NODES] proctype node() {
end:
    do
    :: d_step { CLOCKS_ARE_LOW && !REQUEST(me) -> request() }
    :: d_step { CLOCKS_ARE_LOW && !inside[me] && MAY_ENTER -> enter() }
    :: d_step { CLOCKS_ARE_LOW && inside[me] -> leave() }
    :: d_step { CLOCKS_ARE_LOW && len(LINK(LEFT, me)) -> on_message(LEFT) }
    :: d_step { CLOCKS_ARE_LOW && len(LINK(RIGHT, me)) -> on_message(RIGHT) }
    od
}

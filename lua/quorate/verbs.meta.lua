---@meta
-- Methods of a cluster, made by quorate.cluster, for editors; written by bindings/verbs.py.
-- luacheck: ignore 212

---@alias quorate.Node integer|"leader"|"follower"|"random"|"all"|"majority"|"minority"
---@alias quorate.End integer|string|quorate.Client a node's id, "any", or a client
---@alias quorate.Seconds number|string seconds, or text with a unit: "150ms"
---@alias quorate.Delay quorate.Seconds|table seconds, or a distribution: { uniform = { a, b } }

---@class quorate.Cluster
local Cluster = {}

--- Kills a node. If the node is already down, only the contents of its disk may change.
---@param node quorate.Node
---@param named { disk: string?, effect: integer?, guarded: boolean? }?
function Cluster:crash(node, named)
end

--- Restarts a crashed node from its disk.
---@param node quorate.Node
function Cluster:restart(node)
end

--- Stops a node. Incoming messages wait in order.
---@param node quorate.Node
function Cluster:pause(node)
end

--- Resumes a paused node.
---@param node quorate.Node
function Cluster:resume(node)
end

--- Cuts the links between groups of nodes.
---@param groups string|integer[][]
---@param named { shape: string?, node: quorate.Node?, one_way: boolean? }?
function Cluster:partition(groups, named)
end

--- Cuts one node off from all others.
---@param node quorate.Node
function Cluster:isolate(node)
end

--- Cuts the link between two nodes, or all links of a node. Messages that would arrive meanwhile are lost, too.
---@param link table
---@param named { one_way: boolean?, from: quorate.End?, to: quorate.End? }?
function Cluster:cut(link, named)
end

--- Ends cuts and partitions for the link between two nodes, or for all links of a node.
---@param link table
---@param named { one_way: boolean?, from: quorate.End?, to: quorate.End? }?
function Cluster:reconnect(link, named)
end

--- Ends all partitions and link faults. Crashed nodes stay down, and paused nodes stay paused. Faults that repeat
--- begin again; cancel prevents that.
function Cluster:heal()
end

--- Loses messages.
---@param probability number
---@param named { link: table?, both: boolean?, from: quorate.End?, to: quorate.End? }?
function Cluster:loss(probability, named)
end

--- Adds to the delay of links.
---@param delay quorate.Delay
---@param named { link: table?, both: boolean?, from: quorate.End?, to: quorate.End? }?
function Cluster:delay(delay, named)
end

--- Lets messages overtake each other.
---@param probability number
---@param named { spread: quorate.Delay?, link: table?, both: boolean?, from: quorate.End?, to: quorate.End? }?
function Cluster:reorder(probability, named)
end

--- Delivers messages twice, the copy later.
---@param probability number
---@param named { spread: quorate.Delay?, link: table?, both: boolean?, from: quorate.End?, to: quorate.End? }?
function Cluster:duplicate(probability, named)
end

--- Flips one bit of a frame. The receiver rejects the frame.
---@param probability number
---@param named { link: table?, both: boolean?, from: quorate.End?, to: quorate.End? }?
function Cluster:corrupt(probability, named)
end

--- Loses one message that is under way in a simulated cluster.
---@param message string|integer
function Cluster:lose(message)
end

--- Delays one message that is under way in a simulated cluster. Later ones may overtake it.
---@param message string|integer
---@param delay quorate.Seconds
function Cluster:postpone(message, delay)
end

--- Sets a node's wall clock wrong and makes both its clocks drift.
---@param node quorate.Node
---@param named { offset: quorate.Seconds?, drift: number? }?
function Cluster:skew(node, named)
end

--- Delays every step of a node.
---@param node quorate.Node
---@param delay quorate.Seconds
function Cluster:slow(node, delay)
end

--- A Byzantine fault (Lamport, Shostak and Pease 1982): falsifies a randomly chosen field of what a node tells
--- other nodes, and seals the message again. No built-in protocol tolerates it. Clients receive correct answers.
---@param node quorate.Node
---@param probability number
---@param named { to: quorate.End?, from: quorate.Node? }?
function Cluster:lie(node, probability, named)
end

--- Limits how many bytes a second a link carries. Messages leave one after the other.
---@param rate integer
---@param named { link: table?, both: boolean?, from: quorate.End?, to: quorate.End? }?
function Cluster:bandwidth(rate, named)
end

--- Fills a node's disk: the node refuses new writes and continues to vote. The disk stays full through heals and
--- restarts, until it is freed.
---@param node quorate.Node
function Cluster:fill_disk(node)
end

--- Frees space on a node's disk. The node takes part again by itself.
---@param node quorate.Node?
function Cluster:free_disk(node)
end

--- Fills a node's memory. When it is full, the system kills the node, which frees the memory.
---@param node quorate.Node
---@param named { within: quorate.Seconds? }?
function Cluster:leak(node, named)
end

--- Other programs use a node's processor: steps take longer and longer, until the node makes no progress.
---@param node quorate.Node
---@param named { within: quorate.Seconds? }?
function Cluster:hog(node, named)
end

--- Slows a node's disk down, to half a second a sync. In the end the disk fails, and the node stops.
---@param node quorate.Node
---@param named { within: quorate.Seconds? }?
function Cluster:wear(node, named)
end

--- Ends a node's leak, hog and wear. A node that has died stays down.
---@param node quorate.Node?
function Cluster:relieve(node)
end

--- Moves a slot of keys to another shard. If that shard stays silent, the slot stays where it is.
---@param slot string|integer
---@param to integer
function Cluster:move(slot, to)
end

--- Cancels all directives that have not begun, and the repetition of others. Active faults end as planned.
function Cluster:cancel()
end

return Cluster

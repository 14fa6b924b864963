--- What the core learns about a machine's fields, after the bytes of a snapshot.
local inventory = {}

--- As in core/src/machine/inventory.h.
inventory.Kind = {
   PLAIN = "p", WRITTEN = "w", INITIAL = "i", TRANSIENT = "t", OMITTED = "o", LOADED = "l", RENAMED = "r",
}

function inventory.line(kind, name, hash)
   return ("%s%08x"):format(kind, (hash or 0) & 0xffffffff) .. name:gsub("\n", " ") .. "\n"
end

function inventory.of(lines)
   local text = table.concat(lines)
   return text .. ("#fields %08x"):format(#text)
end

return inventory

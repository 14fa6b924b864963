--- What a standalone node tells the core about a machine's fields (docs/reference/c-api.md).
local inventory = {}

--- As in core/src/machine/inventory.h.
inventory.Kind = {
   PLAIN = "p", WRITTEN = "w", VARIABLE = "v", INITIAL = "i", MEMO = "q", CUSTOM = "c",
   OMITTED = "o", UNSURE = "u", RESET = "r", STALE = "d",
   LASTING = "k", LASTING_INITIAL = "n", LOADED = "l", OPENED = "f",
}

function inventory.line(kind, name, hash)
   return ("%s%08x"):format(kind, (hash or 0) & 0xffffffff) .. name:gsub("\n", " ") .. "\n"
end

function inventory.of(lines)
   local text = table.concat(lines)
   return text .. ("#fields %08x"):format(#text)
end

return inventory

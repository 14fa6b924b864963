-- Writes the Lua module's wrappers of the functions of quorate.h: `lua generate.lua quorate.h wrappers.c`.
--
-- qrt_cluster_propose becomes the method `_propose` of quorate.Cluster, qrt_history_parse the function
-- `core.history_parse`, qrt_sweep_new `core.sweep`. The types and names of the parameters say what Lua gives and gets:
--
--   const char *, const uint8_t * with a size    text; for a parameter "x_json" also a table
--   const T * with a count, const qrt_option *   a list; a table of options. Lists that share a count are equally long
--   T *, const T ** with a count, qrt_x **       results, in their order: numbers, tables for structs, handles
--   const qrt_machine *, const qrt_script *      a driver: the callbacks of these structs call callback.c
--   qrt_status                                   errors raise or give nil, message, name; while it is QRT_MORE the call
--                                                goes on (face_loop)
--
-- Text may be nil where the core takes NULL. Times are in ns, but a detector's times are in its own unit. A struct
-- field `x_ns` becomes `x` in seconds. Each enum is a table of `core` with its names in lower case. The tables below
-- add what the types do not express. A parameter of an unknown kind fails the build, with the function's name.

local function set(names)
   local found = {}
   for name in names:gmatch "%S+" do
      found[name] = true
   end
   return found
end

local BY_HAND = set [[
   qrt_cluster_value qrt_ctx_random qrt_ctx_below qrt_last_error qrt_last_error_field qrt_last_status qrt_last_warning
   qrt_mixture_failed qrt_mixture_info_get qrt_mixture_set qrt_node_number qrt_status_name qrt_strerror
   qrt_ctx_now qrt_ctx_wall qrt_judged_clock
   qrt_ctx_watched qrt_ctx_impure qrt_reply_compares qrt_cluster_raised qrt_failed_with
   qrt_reply_known qrt_reply_unordered
   qrt_sweep_values qrt_trace_columns qrt_trace_line]] -- C files beside this one wrap them

local LEFT_OUT = set [[
   qrt_close qrt_hold qrt_release
   qrt_script_extend qrt_machine_exact qrt_returned_violation
   qrt_cluster_run_for qrt_cluster_await_for qrt_cluster_notify
   qrt_cluster_verdict qrt_history_check qrt_history_verdict qrt_campaign_verdict qrt_replay_verdict
   qrt_event_line qrt_cluster_node
   qrt_cluster_replay qrt_serve qrt_serve_upgrade qrt_maglev_fill qrt_sweep_put qrt_sweep_put_verdict
   qrt_campaign_generation qrt_ring_lookup_texts qrt_explore]]
-- Why these are left out. A Lua state belongs to one thread, so no other thread has the pointer. callback.c extends
-- scripts and machines. A property's answer goes straight to its cluster. Lua runs in slices, so that signals are
-- handled. Reports have the verdict as text.
-- qrt_history_judge does all checks. A trace has its own lines, and a node a quicker status.
-- The last nine are replaced by:
-- qrt_cluster_replay_script without a script, qrt_serve_signals (two), qrt_maglev_names, tasks (three),
-- lookups of single keys (joining them costs more), and qrt_explore_script.

local JSON = set [[
   qrt_protocols qrt_options qrt_machines qrt_verbs qrt_arguments qrt_refusals qrt_compare qrt_compare_machine
   qrt_keygen qrt_backup_read qrt_restore
   qrt_node_ask qrt_cluster_status qrt_cluster_inspect qrt_cluster_log qrt_cluster_tracebacks qrt_cluster_transaction
   qrt_cluster_tell qrt_cluster_node_status qrt_cluster_under_way qrt_topology qrt_cluster_balance qrt_explore_script
   qrt_cluster_load_report qrt_cluster_draw qrt_cluster_measures qrt_cluster_diagnose qrt_cluster_ill qrt_cluster_report
   qrt_cluster_seed_report qrt_trace_ballots qrt_trace_agreement qrt_history_report qrt_sweep_report
   qrt_campaign_task qrt_sweep_task qrt_run_recall qrt_availability_report
   qrt_trace_cause qrt_marks qrt_cluster_timers
   qrt_history_summary qrt_cluster_outcome qrt_cluster_members
   qrt_replay_report qrt_bench_report qrt_ring_options qrt_detector_options]] -- their JSON result is decoded

local MAY_BE_NULL = set "qrt_ring_node qrt_detector_kind" -- NULL is not an error

local IN_NS = set "qrt_detector_measure" -- its times may have another unit than the detector's

local SO_FAR = set [[
   qrt_cluster_transfer.leader qrt_cluster_checkpoint.index qrt_cluster_change.node qrt_backup.progress
]] -- passed from one slice to the next; initially 0

local NOT_YET = set "qrt_cluster_result" -- QRT_MORE gives false, because the call runs nothing

local LENGTHS = { -- of arrays that a function fills, or reads without a size_t; "" where it fills one value
   ["qrt_quorum_met.members"] = "nodes",
   ["qrt_cluster_change.node"] = "", ["qrt_cluster_propose_many.first"] = "",
   ["qrt_detector_observe_many.suspicions"] = "count", ["qrt_detector_observe_many.suspected"] = "count",
   ["qrt_detector_observe_many.done"] = "",
   ["qrt_detector_evaluate_many.suspicions"] = "count", ["qrt_detector_evaluate_many.suspected"] = "count",
   ["qrt_jump_many.out"] = "count", ["qrt_rendezvous_many.out"] = "key_count",
   ["qrt_maglev_names.table"] = "size", ["qrt_maglev_weighted.table"] = "(size <= QRT_MAGLEV_MAX ? size : 0)",
   ["qrt_ring_lookup_many.slots"] = "count", ["qrt_ring_replicas.slots"] = "count",
   ["qrt_ring_measure.shares"] = "qrt_ring_slots(r)",
   ["qrt_times_to_ns.ns"] = "count", ["qrt_seconds_to_ns.ns"] = "count", ["qrt_cluster_transact.ticket"] = "",
   ["qrt_mixture_score.scores"] = "count", ["qrt_mixture_failure.probabilities"] = "count",
   ["qrt_mixture_bic.bic"] = "",
}

local STANDARD = { -- defaults for nil
   ["qrt_cluster_check.seconds"] = "0", ["qrt_cluster_check.memory"] = "0", ["qrt_history_judge.seconds"] = "60",
   ["qrt_history_judge.memory"] = "0", ["qrt_trace_svg.around"] = "UINT64_MAX",
   ["qrt_trace_picture.around"] = "UINT64_MAX", ["qrt_detector_observe.value"] = "NAN",
   ["qrt_trace_page_beside.around"] = "UINT64_MAX", ["qrt_trace_page_beside.events"] = "0",
   ["qrt_trace_page.around"] = "UINT64_MAX", ["qrt_trace_page.events"] = "0", ["qrt_plan_canonical.nodes"] = "0",
   ["qrt_command.expected"] = "NULL", ["qrt_maglev_names.size"] = "65537", ["qrt_maglev_weighted.size"] = "65537",
   ["qrt_ctx_note.peer"] = "0", ["qrt_trace_page_play.around"] = "UINT64_MAX", ["qrt_trace_page_play.events"] = "0",
}

local WORDS = { -- names in error messages, for parameters whose C name is unclear
   until_ns = "a deadline",
   ["qrt_cluster_propose.data"] = "a proposed value", ["qrt_cluster_step.count"] = "a number of events",
   ["qrt_participant.work"] = "what a participant is to do", ["qrt_client_read_raw.data"] = "a command",
   ["qrt_client_submit_raw.data"] = "a command", ["qrt_ring_replicas.count"] = "a number of replicas",
}

local FIELDS = { ["qrt_result.data"] = "answer" } -- what a field is called in Lua

-- Reading the header.

--- { type = "double", stars = 1, constant = true, name = "weights" }
local function declared(text, type)
   local head, name = text:gsub("%b[]", ""):match "^%s*(.-)([%w_]+)%s*$"
   local _, stars = head:gsub("%*", "")
   return { type = head:gsub("const", ""):match "[%w_]+" or type, stars = stars, constant = head:find "const" ~= nil,
      name = name }
end

--- The fields of a struct; nil where it has callbacks.
local function fields_of(body)
   local fields = {}
   if body:find "%(" then
      return nil
   end
   for line in body:sub(2, -2):gmatch "[^;]+" do
      local first
      for part in line:gmatch "%S[^,]*" do
         fields[#fields + 1] = declared(part, first)
         first = fields[#fields].type
      end
   end
   return fields
end

--- The constants of an enum by their names in Lua, which lack what all of them begin with.
local function enum_of(body)
   local constants, shared = {}, nil
   for name in body:gmatch "QRT_([%u%d_]+)" do
      constants[#constants + 1] = name
      shared = shared or name:match "^.*_" or ""
      while name:sub(1, #shared) ~= shared do
         shared = shared:match "^(.*_)[^_]*_$" or ""
      end
   end
   for i, name in ipairs(constants) do
      constants[i] = { "QRT_" .. name, (name:sub(#shared + 1):lower():gsub("_", "-")) }
   end
   return constants
end

local function read(path)
   local file = assert(io.open(path))
   local text = file:read "*a"
   file:close()
   text = assert(text:match "/%* qrt:declarations begin %*/(.*)/%* qrt:declarations end %*/", "there are no markers")
   text = text:gsub("/%*.-%*/", " "):gsub("%s+", " ")
   local header = { structs = {}, enums = {}, handles = {}, functions = {}, callbacks = {} }
   for name, body in text:gmatch "struct (qrt_[%w_]+) (%b{})" do
      if body:find "%(%*" then
         header.callbacks[#header.callbacks + 1], header.callbacks[name] = name, body
      end
   end
   for kind, body, name in text:gmatch "typedef (%w+) [%w_]* ?(%b{}) ([%w_]+);" do
      if kind == "enum" then
         header.enums[#header.enums + 1], header.enums[name] = name, enum_of(body)
      else
         header.structs[name] = fields_of(body)
      end
   end
   for returned, name, parameters in text:gmatch "QRT_API ([^;()]-)([%w_]+) ?(%b());" do
      local f = { name = name, gives = declared((returned:gsub("QRT_[%u_]+", "")) .. " returned") }
      for part in parameters:gsub("^%(void%)$", "()"):sub(2, -2):gmatch "[^,]+" do
         f[#f + 1] = declared(part)
      end
      header.functions[#header.functions + 1] = f
      if name:match "_free$" and #f == 1 then
         header.handles[f[1].type] = name
      end
   end
   return header
end

-- Writing C: templates, in which $name stands for a field of a table.

local INTEGERS = { -- the range that Lua may pass
   int = { "INT32_MIN", "INT32_MAX" }, int64_t = { "INT64_MIN", "INT64_MAX" }, uint8_t = { "0", "UINT8_MAX" },
   uint16_t = { "0", "UINT16_MAX" }, uint32_t = { "0", "UINT32_MAX" }, uint64_t = { "0", "INT64_MAX" },
   size_t = { "0", "INT64_MAX" },
}
local BITS = { seed = true, hash = true, second = true, link = true, value = true } -- these accept any 64 bits
local TIMES = set "seconds elapsed mean deviation interval shift delay_mean detection recurrence duration" -- or "150ms"
local LISTS = { double = "DOUBLE", int64_t = "INT64", uint64_t = "UINT64", uint32_t = "UINT32", uint16_t = "UINT16",
   uint8_t = "FLAG", char = "TEXT" }

local header
local out = {}

local function fill(template, values)
   return (template:gsub("%$(%w+)", function(name) return values and values[name] end))
end

local function emit(template, values)
   out[#out + 1] = fill(template, values)
end

local function fail(owner, p, why)
   error(fill("generate.lua: $owner: '$name' ($type) $why", { owner = owner, name = p.name, type = p.type
      .. ("*"):rep(p.stars), why = why or "is of no kind that is known here; wrap the function by hand and name it in "
      .. "BY_HAND, or teach this file" }), 0)
end

local function is_plural(name)
   return name:match "s$" and not name:match "ss$"
end

--- What errors call it: "a key", "a number of nodes", "weights".
local function words(owner, p)
   local name = WORDS[owner .. "." .. p.name] or WORDS[p.name]
      or p.name:gsub("_ns$", ""):gsub("_json$", ""):gsub("_", " ")
   if name:find " " or is_plural(name) and (p.stars > 0 or not INTEGERS[p.type]) then
      return name
   end
   return (is_plural(name) and "a number of " or name:match "^[aeiou]" and "an " or "a ") .. name
end

--- A C expression for the plain value at p.at of Lua's stack.
local function scalar(owner, p)
   local range = INTEGERS[BITS[p.name] and "int64_t" or p.type] or header.enums[p.type] and INTEGERS.int
   local made
   if p.type == "bool" then
      return fill("lua_toboolean(L, $at)", p)
   elseif p.type == "double" then
      made = (TIMES[p.name] and "face_seconds" or "face_number") .. '(L, $at, "$what")'
   elseif p.type == "uint16_t" and p.name ~= "peer" and not is_plural(p.name) then
      return fill(p.name == "client" and "face_client(L, $at)" or "face_node(L, $at)", p)
   elseif range then
      made = '($type)face_integer(L, $at, "$what", ' .. table.concat(range, ", ") .. ")"
   else
      fail(owner, p)
   end
   local standard = STANDARD[owner .. "." .. p.name]
   return fill(standard and "lua_isnoneornil(L, $at) ? " .. standard .. " : " .. made or made, p)
end

--- A statement that pushes a value of C.
local function push(p, value)
   local how = p.type == "bool" and "lua_pushboolean(L, %s);" or p.type == "double" and "face_push_real(L, %s);"
      or "lua_pushinteger(L, (lua_Integer)%s);"
   return how:format(value)
end

local function size_of(fields, name)
   for _, field in ipairs(fields) do
      if field.name == name .. "_size" or field.name == "size" then
         return field.name
      end
   end
end

--- A function that pushes a struct as a table.
local function write_pusher(name, fields)
   emit("static void push_$name(lua_State *L, const $name *s, const void *handle) {\n    (void)handle;\n"
      .. "    lua_createtable(L, 0, $count);", { name = name, count = #fields })
   for _, f in ipairs(fields) do
      f.size, f.called = size_of(fields, f.name), FIELDS[name .. "." .. f.name] or f.name:gsub("_ns$", "")
      local code = push(f, "s->" .. f.name)
      if f.type == "char" then
         code = "lua_pushstring(L, s->$name);"
      elseif STANDARD[name .. "." .. f.name] == "NULL" then
         code = "s->$name ? (void)lua_pushlstring(L, (const char *)s->$name, s->$size) : lua_pushnil(L);"
      elseif f.type == "uint8_t" and f.stars == 1 then
         code = 'lua_pushlstring(L, s->$name ? (const char *)s->$name : "", s->$size);'
      elseif f.stars > 0 or header.structs[f.type] then
         fail(name, f)
      elseif f.name == "verdict" then
         code = "lua_pushstring(L, qrt_verdict_name((qrt_verdict)s->$name));"
      elseif f.name:match "_ns$" then
         code = "lua_pushnumber(L, (double)s->$name / 1e9);"
      end
      if f.type == "qrt_status" then
         emit("    face_set_status(L, s->$name, handle);", f)
      elseif not f.name:match "size$" then
         emit("    " .. code .. '\n    lua_setfield(L, -2, "$called");', f)
      end
   end
   emit "}\n"
end

--- A function that reads a struct from the table at an index, which keeps its texts.
local function write_reader(name, fields)
   emit("static $name read_$name(lua_State *L, int index) {\n    $name s = {0};\n"
      .. "    luaL_checktype(L, index, LUA_TTABLE);", { name = name })
   for _, f in ipairs(fields) do
      f.at, f.what, f.size = "-1", words(name, f), size_of(fields, f.name)
      f.given = STANDARD[name .. "." .. f.name] and "!lua_isnil(L, -1)" or "true"
      if f.type == "uint8_t" and f.stars == 1 then
         emit('    lua_getfield(L, index, "$name");\n'
            .. '    if ($given) s.$name = (const uint8_t *)face_bytes(L, -1, "$what", &s.$size);\n'
            .. '    lua_setfield(L, index, "$name");', f)
      elseif f.stars > 0 then
         fail(name, f)
      elseif not f.name:match "size$" then
         emit('    lua_getfield(L, index, "$name");\n    s.$name = ' .. scalar(name, f) .. ";\n    lua_pop(L, 1);", f)
      end
   end
   emit "    return s;\n}\n"
end

--- The callbacks of a struct: each calls the driver's function of that name; in a step, on_message and the like.
local function write_callbacks(struct_name)
   local set_up = {}
   for returned, name, parameters in header.callbacks[struct_name]:gmatch "([%w_]+) ?%(%*([%w_]+)%)(%b())" do
      local types, values, x, reply = "", "", "NULL", "NULL"
      for part in parameters:sub(2, -2):gmatch "[^,]+" do
         local p = declared(part)
         if p.type == "qrt_ctx" then
            x = p.name
         elseif p.type == "qrt_reply" then
            reply = p.name
         elseif p.type ~= "void" then
            local sized = p.type == "uint16_t" and "N" or p.type == "uint64_t" and "U"
               or p.name == "data" and "P" or "B"
            types = types .. (p.stars == 1 and sized or p.type == "bool" and "f" or p.type == "double" and "d"
               or p.type ~= "size_t" and "i" or "")
            values = values .. (p.type:find "^u?int" and p.stars == 0 and ", (lua_Integer)" or ", ") .. p.name
               .. (p.type == "char" and ", strlen(" .. p.name .. ")" or "")
         end
      end
      local v = { kind = struct_name:sub(5), name = name, returned = returned, parameters = parameters, x = x,
         reply = reply, types = types, values = values, give = returned == "void" and "" or "return",
         called = x ~= "NULL" and name ~= "start" and "on_" .. name or name }
      emit("static $returned $kind_$name$parameters {\n"
         .. '    $give callback_call(context, "$called", $x, $reply, "$types"$values);\n}\n', v)
      set_up[#set_up + 1] = fill("    .$name = $kind_$name,", v)
   end
   emit("const $type $kind_callbacks = {\n" .. table.concat(set_up, "\n") .. "\n};\n",
      { type = struct_name, kind = struct_name:sub(5) })
end

local written = {}
local function struct(kind, name)
   if not written[kind .. name] then
      written[kind .. name] = true;
      (kind == "push" and write_pusher or write_reader)(name, header.structs[name])
   end
   return kind .. "_" .. name
end

--- One function, while it is written: what it reads, then room for what it writes, then what is given back.
local Wrapper = {}
Wrapper.__index = Wrapper

for part, lines in pairs { read = "reads", room = "rooms", give = "given" } do
   Wrapper[part] = function(self, template, p)
      table.insert(self[lines], fill(template, p))
   end
end

--- Numbers its place on Lua's stack.
function Wrapper:argument(p)
   self.arguments = self.arguments + 1
   p.at = self.arguments
   return p
end

--- Whether QRT_MORE asks for another call.
function Wrapper:sliced()
   return self.f.gives.type == "qrt_status" and #self.handles > 0 and not NOT_YET[self.f.name]
end

--- Whether its times are in the unit of its detector.
function Wrapper:in_own_unit()
   return self.f[1].type == "qrt_detector" and not IN_NS[self.f.name]
end

--- The next parameter that is a size, or a pointer to one.
function Wrapper:size(i, stars)
   for k = i + 1, #self.f do
      if self.f[k].type == "size_t" and self.f[k].stars == stars then
         return self.f[k].name
      end
   end
end

--- A list of the user's, as an array; the parameter p.size gets its length, which others may share.
function Wrapper:list(p)
   if not self.sizes[p.size] then
      self.sizes[p.size] = p.size
      self:read("size_t $size = FACE_ANY;", p)
   end
   self:argument(p)
   if p.name == "times_ns" and self:in_own_unit() then
      self:read("const int64_t *$name = face_times(L, $at, &$size);", p)
   elseif header.structs[p.type] then
      p.reader = struct("read", p.type)
      self:read([[$type *$name = face_structs(L, $at, "$what", sizeof *$name, &$size);
    for (size_t i = 0; i < $size; i++) {
        lua_rawgeti(L, $at, (lua_Integer)i + 1);
        $name[i] = $reader(L, lua_gettop(L));
        lua_pop(L, 1);
    }]], p)
   elseif LISTS[p.type] and p.stars == (p.type == "char" and 2 or 1) then
      p.element, p.inner = LISTS[p.type], p.type == "char" and "const *" or ""
      self:read('const $type *$inner$name = face_list(L, $at, "$what", FACE_$element, &$size);', p)
      self.doubtful = true
      if p.name == "samples" and self.f.name ~= "qrt_detector_measure" then -- one number per dimension of the mixture
         self:read("$size = face_rows(L, $size);", p)
      end
   else
      fail(self.f.name, p)
   end
   return p.name
end

--- What the function reads; the expression for its call.
function Wrapper:input(p, i)
   local after = self.f[i + 1]
   p.size = self:size(i, 0)
   if p.type == "qrt_ctx" then
      self:read("qrt_ctx *$name = callback_context(L);", self:argument(p)) -- of the node whose handler runs
   elseif p.type == "void" then -- any handle
      self:read("void *$name = *(void **)lua_touserdata(L, $at);", self:argument(p))
   elseif header.callbacks[p.type] then
      self:argument(p).kind, self.driver = p.type:sub(5), p.at
      self:read("const $type *$name = $kind_of(L, $at);", p)
   elseif p.type == "qrt_launch" then
      self:read("qrt_launch $name = callback_launch(L, $driver);", { name = p.name, driver = self.driver })
      return "&" .. p.name
   elseif header.handles[p.type] then
      self:argument(p).kind = p.type:sub(5)
      self:read("$type *$name = " .. (p.at > 1 and "lua_isnil(L, $at) ? NULL : " or "")
         .. 'face_handle(L, $at, "quorate.$kind");', p)
      self.handles[#self.handles + 1] = p.name
      self.checks[#self.checks + 1] = fill('face_still(L, $at, "quorate.$kind");', p)
   elseif p.type == "qrt_option" then
      self:read("struct face_options $name = face_options(L, $at);", self:argument(p))
      self.sizes[p.size], self.doubtful = p.name .. ".count", true
      return p.name .. ".all"
   elseif p.stars == 1 and (p.type == "char" or p.type == "uint8_t") and after and after.name:match "size$" then
      self:read('size_t $size;\n    const $type *$name = (const $type *)face_bytes(L, $at, "$what", &$size);',
         self:argument(p))
      self.sizes[p.size] = p.size
   elseif p.stars == 1 and p.name == "data" then -- other parameters give the sizes of its parts
      self:read("const $type *$name = (const $type *)luaL_checkstring(L, $at);", self:argument(p))
   elseif p.stars == 1 and p.type == "char" then
      self.described = self.described or p.name:match "_json$"
      self:read("const char *$name = face_" .. (p.name:match "_json$" and "json_or_text" or "text_or_null")
         .. '(L, $at, "$what");', self:argument(p))
   elseif p.size then
      return self:list(p)
   elseif LENGTHS[self.f.name .. "." .. p.name] then
      p.length, p.element = LENGTHS[self.f.name .. "." .. p.name], LISTS[p.type]
      self:read('size_t $name_size = $length;\n    const $type *$name = '
         .. 'face_list(L, $at, "$what", FACE_$element, &$name_size);', self:argument(p))
   elseif header.structs[p.type] then
      p.reader = struct("read", p.type)
      self:read("$type $name = $reader(L, $at);", self:argument(p))
      return "&" .. p.name
   else
      fail(self.f.name, p)
   end
   return p.name
end

local KEEP = "$name = face_keep(L, $name, $size * sizeof *$name);"

--- Statements that push so many structs.
local function listing(p)
   p.pusher = struct("push", p.type)
   return fill([[lua_createtable(L, (int)$size, 0);
    for (size_t i = 0; i < $size; i++) {
        $pusher(L, &$name[i], NULL);
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }]], p)
end

--- What the function writes; the expression for its call.
function Wrapper:output(p, i)
   local key = self.f.name .. "." .. p.name
   local length = LENGTHS[key]
   p.size, p.kind, p.handle, p.element = self:size(i, 1), p.type:sub(5), self.handles[1] or "NULL", LISTS[p.type]
   if p.stars == 2 and p.size and (p.type == "uint8_t" or header.structs[p.type]) then
      self:room("const $type *$name = NULL;\n    size_t $size = 0;", p)
      self.sizes[p.size] = "&" .. p.size
      self.keep = p.type ~= "uint8_t" and fill(KEEP, p) or self.keep
      self:give(p.type == "uint8_t" and "lua_pushlstring(L, (const char *)$name, $size);" or listing(p), p)
   elseif p.stars == 2 and header.handles[p.type] then
      self:room([[void **place = face_new(L, "quorate.$kind");
    int index = lua_gettop(L);
    $type *$name = NULL;]], p)
      self.made, self.doubtful = p.name, true
      self:give("$name ? lua_pushvalue(L, index) : lua_pushnil(L);", p)
   elseif p.stars == 1 and header.structs[p.type] then
      p.pusher = struct("push", p.type)
      self:room("$type $name = {0};", p)
      self.keep = p.type == "qrt_result" and fill("$name.data = face_keep(L, $name.data, $name.size);", p) or self.keep
      self:give("$pusher(L, &$name, $handle);", p)
   elseif p.stars == 1 and p.element and length and length ~= "" then
      p.length = length
      self:room("$type *$name = face_array(L, $length, sizeof *$name);", p)
      self:give("face_push_list(L, $name, FACE_$element, $length);", p)
      self.whole = true
      return p.name
   elseif p.stars == 1 and (INTEGERS[p.type] or p.type == "double" or p.type == "bool") then
      if next(self.sizes) and not length and self.doubtful then
         fail(self.f.name, p, "may be one value, or as many as the function reads; say it in LENGTHS")
      end
      if SO_FAR[key] then
         self.kept[1] = self:argument(p)
      end
      self:room(SO_FAR[key] and "$type $name = ($type)luaL_optinteger(L, $at, 0);" or "$type $name = 0;", p)
      self:give(push(p, p.name))
      return "&" .. p.name
   else
      fail(self.f.name, p)
   end
   self.whole = true
   return "&" .. p.name
end

function Wrapper:parameter(p, i)
   p.what = words(self.f.name, p)
   if p.type == "size_t" and self.sizes[p.name] then
      return self.sizes[p.name]
   elseif p.stars == 0 then
      self:argument(p)
      local own = self:in_own_unit() and p.name:match "_ns$"
      self:read("$type $name = " .. (own and "face_time(L, $at);" or scalar(self.f.name, p) .. ";"), p)
      return p.name
   elseif p.stars == 1 and (header.handles[p.type] or p.type == "qrt_ctx" or p.type == "void")
      or p.constant and (p.stars == 1 or p.type == "char") then
      return self:input(p, i)
   end
   return self:output(p, i)
end

--- Statements that call it and give back what it answers, of every kind but a status.
function Wrapper:answer(call)
   local f, g = self.f, self.f.gives
   g.call, g.handle, g.size = call, self.handles[1] or "NULL", self:size(0, 1)
   if g.type == "void" then
      return fill("$call;\n    return 0;", g)
   elseif g.type == "char" then
      local give = MAY_BE_NULL[f.name] and "lua_pushstring(L, returned), 1;"
         or JSON[f.name] and "face_give_json(L, returned, $handle);" or "face_give_text(L, returned, $handle);"
      if self.given[1] then -- it also fills a struct, which follows its text
         give = ("returned ? (%s, %s, 2) : %s"):format(give:sub(1, -2), self.given[1]:sub(1, -2), give)
      end
      return fill("const char *returned = $call;\n    return " .. give, g)
   elseif g.stars == 1 and header.structs[g.type] and g.size then
      return fill("const $type *returned = $call;\n    " .. KEEP .. "\n    " .. listing(g) .. "\n    return 1;", g)
   elseif g.stars > 0 then
      fail(f.name, g)
   elseif g.type == "int64_t" and self.handles[1] then -- or a status
      return fill([[int64_t returned = $call;
    if (returned < 0) return face_fail(L, (qrt_status)returned, $handle);
    lua_pushinteger(L, returned);
    return 1;]], g)
   end
   return push(g, call) .. "\n    return 1;"
end

--- The same of a status: what went wrong, or what the function wrote.
function Wrapper:status(call)
   local one, two = self.handles[1], self.handles[2]
   local v = { call = call, one = one or "NULL", two = two, made = self.made, from = self.driver or one and 1 or 0 }
   local lines = { "qrt_status returned = $call;" }
   local function line(text)
      lines[#lines + 1] = text or nil
   end
   line(self.made and "face_own(L, place, index, $made, $from);")
   line((self.doubtful or self.described) and "face_warn();")
   line("if (returned < 0) return face_fail(L, returned, "
      .. (two and "qrt_last_status($two) == returned ? (const void *)$two : $one);" or "$one);"))
   local whole = self.whole or #self.given == 0 -- no progress numbers to report
   if not self:sliced() then
      line "if (returned) return lua_pushboolean(L, false), 1;"
   elseif whole then
      line "if (returned) return -1;"
   end
   line(self.keep)
   for _, given in ipairs(#self.given > 0 and self.given or { "lua_pushboolean(L, true);" }) do
      line(given)
   end
   for _, p in ipairs(self.kept) do
      line("if (returned) " .. fill("lua_pushvalue(L, -1), lua_replace(L, $at);", p))
   end
   local count = math.max(#self.given, 1)
   line("return " .. (whole and count or "returned ? " .. -1 - count .. " : " .. count) .. ";")
   return fill(table.concat(lines, "\n    "), v)
end

local function write_function(f)
   local w = setmetatable({ f = f, arguments = 0, reads = {}, rooms = {}, given = {}, handles = {}, sizes = {},
      kept = {}, checks = {} }, Wrapper)
   local call = {}
   for i, p in ipairs(f) do
      call[i] = w:parameter(p, i)
   end
   call = f.name .. "(" .. table.concat(call, ", ") .. ")"
   local body = f.gives.type == "qrt_status" and w:status(call) or w:answer(call)
   local sliced = w:sliced()
   emit("static int $kind_$name(lua_State *L) {\n    lua_settop(L, $count);",
      { kind = sliced and "slice" or "w", name = f.name, count = w.arguments })
   for _, lines in ipairs { w.reads, w.rooms, #w.reads + #w.rooms > 1 and w.checks or {}, { body } } do
      out[#out + 1] = #lines > 0 and "    " .. table.concat(lines, "\n    ") or nil
   end
   emit "}\n"
   if sliced then
      emit("static int w_$name(lua_State *L) {\n    return face_loop(L, slice_$name);\n}\n", f)
   end
end

-- The module.

--- The type whose method it is ("": none), and its name there.
local function place_of(f)
   local first = f[1]
   if first and (first.type == "qrt_ctx" or header.handles[first.type] and first.stars == 1) then
      local own = f.name:sub(1, #first.type + 1) == first.type .. "_"
      return first.type, "_" .. f.name:sub(own and #first.type + 2 or 5)
   end
   return "", (f.name:sub(5):gsub("_new$", ""))
end

local function write_table(name, entries)
   table.insert(entries, "{NULL, NULL}")
   emit("static const luaL_Reg " .. name .. "[] = {\n    " .. table.concat(entries, ",\n    ") .. ",\n};\n")
end

local function main(from, to)
   header = read(from)
   local handles, methods = {}, { [""] = {}, qrt_ctx = {} }
   for name in pairs(header.handles) do
      handles[#handles + 1], methods[name] = name, { '{"close", close_' .. name .. "}" }
   end
   table.sort(handles)
   emit "/* Written by generate.lua from quorate.h. */\n#include <math.h>\n#include <string.h>\n\n#include \"face.h\"\n"
   for _, name in ipairs(header.callbacks) do
      write_callbacks(name)
   end
   for _, f in ipairs(header.functions) do
      local first = f[1] and f[1].type
      if not (BY_HAND[f.name] or LEFT_OUT[f.name] or first == "qrt_reply" or header.handles[first] == f.name) then
         write_function(f)
         local type, name = place_of(f)
         table.insert(methods[type], '{"' .. name .. '", w_' .. f.name .. "}")
      end
   end
   write_table("functions", methods[""])
   write_table("node", methods.qrt_ctx)
   for i, name in ipairs(handles) do
      handles[i] = { name = name, kind = name:sub(5), free = header.handles[name],
         class = name:sub(5):gsub("^%l", string.upper) }
      emit('FACE_CLOSER(close_$name, "quorate.$kind", $name, $free)\n', handles[i])
      write_table("methods_" .. name, methods[name])
   end
   emit "void wrappers_open(lua_State *L) {\n    luaL_setfuncs(L, functions, 0);"
   emit '    luaL_newlib(L, node);\n    lua_setfield(L, -2, "Node");'
   for _, h in ipairs(handles) do
      emit('    face_type(L, "quorate.$kind", methods_$name, close_$name);\n    lua_setfield(L, -2, "$class");', h)
   end
   for _, name in ipairs(header.enums) do
      emit "    lua_newtable(L);"
      for _, constant in ipairs(header.enums[name]) do
         emit('    lua_pushinteger(L, ' .. constant[1] .. ');\n    lua_setfield(L, -2, "' .. constant[2] .. '");')
      end
      emit('    lua_setfield(L, -2, "' .. name:sub(5) .. '");')
   end
   emit "}"
   local file = assert(io.open(to, "w"))
   file:write(table.concat(out, "\n"), "\n")
   file:close()
end

main(...)

-- Every result prints its contents, and not its address.
local lu = require "luaunit"
local q = require "quorate"

local Bank = { name = "Bank", judged_by = "convergence", state = { 1, 2 } }
Bank.invariants = { solvent = function(nodes) return nodes[2].balance >= 0 end }

function Bank:on_start()
   self.balance = 5
end

function Bank:on_propose()
   self:note_replica("apple", 1)
   self:send_all { "withdraw", 7 }
end

function Bank:on_message(_, message)
   self.balance = self.balance - message[2]
   self:note_replica(self.balance, 1)
end

local function overdrawn()
   local c = q.cluster { protocol = Bank, nodes = 2 }
   c:propose_later("go", { node = 1 })
   c:run(1)
   return c
end

local RESULTS <const> = [[
   q.protocols(); q.options(); q.verbs(); q.machines(); q.refusals(); q.bugs(); q.fault_model(); q.ring_options()
   q.detector_kinds(); q.detector_options "phi"; q.quorum("majority", 3); q.maglev({ "a" }, 7); q.workload {}
   q.rendezvous_many({ "a" }, { 1 }); q.plan():at(1, "heal"); q.plan.draw { nodes = 3, seed = 1, duration = 1 }
   q.campaign { seeds = 1, events = 500 }; q.compare { "raft", operations = 5 }
   q.explore { protocol = "paxos", proposals = { "a" }, jobs = 1 }; swept; wan; wan:apart "a"
   q.compare_detectors(times, { phi = q.detector "phi" }); q.measure_network(times); q.nfd_quality(1, 1, 0.1, 0.1)
   q.measure_opinions({ 1, 2 }, { false, true }, { stop = 3 })
   q.nfd_configure(q.measure_network(times), { detection = 9, recurrence = 99, duration = 9, delay_mean = 0.1 })
   c; c.nodes; c:status().counts; c.tracebacks; c:propose "x"; c:propose_later "x"; c:propose_many { "x" }; c:members()
   c:load { operations = 5 }; c:check(); c:history(); c:history().operations; c:history():check(); c:history():faults()
   c:status(); c:faults(); c:leaders(); c:measures(); c:diagnose(); c:node(1); c:tell(c.events - 5)
   c:under_way(); c:timers(); c:log(1); own:state(1); own:node(1); own:check(); own:check():explain()
   q.cluster { "bully" }:elect(); q.cluster { "2pc" }:transaction { 1, 2 }; q.cluster { shards = 2 }:balance()
   q.cluster { "2pc" }:transaction { 1, 2 }.votes; q.cluster { "versions" }:client():get "x"
   k; k:scan(); k:get_many { "a" }; k:get_many {}; k:lock "door"; k:locks()
   c.trace; c.trace:column "time"; c.trace:event(1); c.trace:ballots(); c.trace:agreement()
   ring; ring:lookup_many { "x" }; ring:replicas("x", 2); ring:nodes(); ring:points(); ring:distances "x"
   ring:balance(); ring:moves(ring:copy():add "c")
   phi; phi:observe_many(times); phi:evaluate_many { 9 }; phi:window(); q.detector "phi":measure(times)
   mixture; mixture:score(times); mixture:info(); mixture:label(1):failure_probability(times)
]]

TestPrinting = {}

function TestPrinting.test_a_check_prints_only_what_the_run_tested()
   local c <close> = q.cluster { "floodset" }
   assert(c:propose "a")
   local result = c:check()
   lu.assertNotStrContains(tostring(result), "ballot-quorum")
   lu.assertStrContains(result:details(), "ballot-quorum  nothing to judge")
   lu.assertEquals(result.verdicts["ballot-quorum"], "ok")
end

function TestPrinting.test_options_begin_with_those_of_the_protocol()
   lu.assertStrMatches(tostring(q.options "2pc"), "section [^\n]*\n2pc .*\ncluster .*")
end

function TestPrinting.test_no_result_and_no_field_of_one_prints_an_address()
   local c, times, found = q.cluster { seed = 1, detector = "phi" }, { 1, 2, 3.1, 4 }, {}
   local names = {
      q = q, c = c, k = c:client(), own = overdrawn(), times = times, phi = q.detector "phi",
      ring = q.hash_ring { "a", "b", vnodes = 2 }, mixture = q.mixture(1, 1):fit(times),
      swept = q.sweep { over = { nodes = { 3 } }, seeds = 1, time = 0.1, measure = { "messages" } },
      wan = q.topology { regions = { a = { 1 }, b = { 2 } }, round_trips = { a = { b = "9ms" } } },
   }
   for call in RESULTS:gmatch "%w[^;\n]*" do
      local result = assert(assert(load("return " .. call, call, "t", names))())
      found[#found + 1] = tostring(result):find ": 0x" and call or nil
      for name, field in next, type(result) == "table" and result or {} do
         local is_public = type(field) == "table" and not tostring(name):find "^_"
         found[#found + 1] = is_public and tostring(field):find ": 0x" and call .. " . " .. name or nil
      end
   end
   lu.assertEquals(found, {})
end

function TestPrinting.test_a_printed_list_is_still_plain_data()
   local function fingerprint(owners)
      local c = q.cluster { protocol = { state = owners, on_start = function(self) self.owners = owners end } }
      return c:fork().fingerprint
   end
   local owners = q.hash_ring { "a" }:replicas("x", 1)
   lu.assertEquals(tostring(owners), '{ "a" }')
   lu.assertEquals(fingerprint(owners), fingerprint { "a" })
end

function TestPrinting.test_results_show_the_users_own_data()
   local c = overdrawn()
   lu.assertStrContains(tostring(c:node(2)), "balance=-2")
   lu.assertStrContains(tostring(c:check()), 'n2 receives ["withdraw", 7] from n1; then balance = -2')
   lu.assertStrMatches(tostring(c:check():explain "strong-convergence"), '.*value "apple".*value %-2.*')
end

function TestPrinting.test_results_may_hold_zero_bytes()
   local c, bytes = q.cluster {}, string.pack("<i4", 7)
   assert(c:client():put(bytes, bytes))
   local log = assert(c:log(c.leader))
   lu.assertEquals(log[#log].key, bytes)
   lu.assertStrContains(tostring(log), "put")
   lu.assertStrContains(tostring(assert(c:history():check())), "ok")
end

os.exit(lu.LuaUnit.run())

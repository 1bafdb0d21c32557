-- SPDX-License-Identifier: BSD-2-Clause
-- Wireshark dissector for svipd's heartbeats, version 1, as in PROTOCOL.md. It does not verify their authentication tags.
-- Use: wireshark -X lua_script:svip.lua, or copy it into the personal plugin folder. Heartbeats are recognised
-- by their magic on any UDP port.

local svip = Proto("svip", "svipd heartbeat")

local STATES = { [0] = "init", [1] = "backup", [2] = "waiting", [3] = "master", [4] = "fault" }
local HEADER, NEXT, INSTANCE, TAG = 112, 16, 56, 32

local f = {
	magic = ProtoField.string("svip.magic", "Magic"),
	version = ProtoField.uint8("svip.version", "Protocol version"),
	key_id = ProtoField.uint8("svip.key_id", "Key id", base.HEX),
	flags = ProtoField.uint16("svip.flags", "Flags", base.HEX),
	maintenance = ProtoField.bool("svip.flags.maintenance", "Maintenance", 16, nil, 0x0001),
	observe = ProtoField.bool("svip.flags.observe", "Observe", 16, nil, 0x0002),
	leaving = ProtoField.bool("svip.flags.leaving", "Leaving", 16, nil, 0x0004),
	joint = ProtoField.bool("svip.flags.joint", "Joint", 16, nil, 0x0008),
	cluster = ProtoField.uint64("svip.cluster", "Cluster", base.HEX),
	node = ProtoField.ipv6("svip.node", "Node"),
	incarnation = ProtoField.uint64("svip.incarnation", "Incarnation", base.HEX),
	sequence = ProtoField.uint64("svip.sequence", "Sequence"),
	sent_us = ProtoField.uint64("svip.sent_us", "Sent (sender's clock, us)"),
	program = ProtoField.string("svip.program", "Program version"),
	lease_ms = ProtoField.uint32("svip.lease_ms", "Lease (ms)"),
	guard_ms = ProtoField.uint32("svip.guard_ms", "Guard (ms)"),
	serial = ProtoField.uint64("svip.serial", "Configuration serial"),
	digest_safety = ProtoField.bytes("svip.digest_safety", "Digest of the safety part"),
	digest_all = ProtoField.bytes("svip.digest_all", "Digest of the configuration"),
	digest_next = ProtoField.bytes("svip.digest_next", "Digest of the next safety part"),
	n_echoes = ProtoField.uint8("svip.n_echoes", "Echoes"),
	n_instances = ProtoField.uint8("svip.n_instances", "Instances"),
	reserved = ProtoField.uint16("svip.reserved", "Reserved", base.HEX),
	echo = ProtoField.none("svip.echo", "Echo"),
	echo_flags = ProtoField.uint8("svip.echo.flags", "Flags", base.HEX),
	echo_same = ProtoField.bool("svip.echo.same", "Same node as before", 8, nil, 0x01),
	echo_node = ProtoField.ipv6("svip.echo.node", "Node"),
	echo_incarnation = ProtoField.uint64("svip.echo.incarnation", "Incarnation", base.HEX),
	echo_sent_us = ProtoField.uint64("svip.echo.sent_us", "Sent (that node's clock, us)"),
	echo_held_us = ProtoField.uint32("svip.echo.held_us", "Held (us)"),
	instance = ProtoField.none("svip.instance", "Instance"),
	id = ProtoField.uint64("svip.instance.id", "Id", base.HEX),
	state = ProtoField.uint8("svip.instance.state", "State", base.DEC, STATES),
	instance_flags = ProtoField.uint8("svip.instance.flags", "Flags", base.HEX),
	holding = ProtoField.bool("svip.instance.holding", "Holding", 8, nil, 0x01),
	instance_reserved = ProtoField.uint16("svip.instance.reserved", "Reserved", base.HEX),
	lease_left_ms = ProtoField.uint32("svip.instance.lease_left_ms", "Lease left (ms)"),
	hold_epoch = ProtoField.uint64("svip.instance.hold_epoch", "Hold epoch"),
	claim_epoch = ProtoField.uint64("svip.instance.claim_epoch", "Claim epoch"),
	claim_id = ProtoField.uint64("svip.instance.claim_id", "Claim id", base.HEX),
	yield_epoch = ProtoField.uint64("svip.instance.yield_epoch", "Yield epoch"),
	yield_id = ProtoField.uint64("svip.instance.yield_id", "Yield id", base.HEX),
	position = ProtoField.none("svip.position", "Position"),
	position_epoch = ProtoField.uint64("svip.position.epoch", "Epoch"),
	position_history = ProtoField.uint64("svip.position.history", "Replication id (hash)", base.HEX),
	position_offset = ProtoField.uint64("svip.position.offset", "Replication offset"),
	position_age = ProtoField.uint64("svip.position.age", "Age (ms, plus 1)"),
	changes = ProtoField.none("svip.changes", "Changes by clients"),
	changes_keys = ProtoField.uint64("svip.changes.keys", "Keys"),
	changes_sample = ProtoField.uint64("svip.changes.sample", "Sample (hash)", base.HEX),
	changes_end = ProtoField.uint64("svip.changes.end", "End of writes"),
	changes_quiet = ProtoField.uint64("svip.changes.quiet", "Since the last write (ms, plus 2)"),
	replica = ProtoField.none("svip.replica", "Sender's Redis"),
	replica_keys = ProtoField.uint64("svip.replica.keys", "Keys"),
	replica_history = ProtoField.uint64("svip.replica.history", "Replication id (hash)", base.HEX),
	replica_offset = ProtoField.uint64("svip.replica.offset", "Replication offset"),
	replica_flags = ProtoField.uint64("svip.replica.flags", "Flags", base.HEX),
	lack = ProtoField.none("svip.lack", "What a peer's Redis lacks"),
	lack_ms = ProtoField.uint64("svip.lack.ms", "Writes (ms)"),
	lack_incarnation = ProtoField.uint64("svip.lack.incarnation", "Peer's incarnation", base.HEX),
	lack_offset = ProtoField.uint64("svip.lack.offset", "Replication offset"),
	lack_flags = ProtoField.uint64("svip.lack.flags", "Flags", base.HEX),
	conflict = ProtoField.none("svip.conflict", "Address conflict"),
	conflict_high = ProtoField.bytes("svip.conflict.high", "Address, first half"),
	conflict_low = ProtoField.bytes("svip.conflict.low", "Address, second half"),
	conflict_mac = ProtoField.ether("svip.conflict.mac", "Other machine"),
	request = ProtoField.none("svip.request", "Requested failover"),
	request_epoch = ProtoField.uint64("svip.request.epoch", "Epoch"),
	request_id = ProtoField.uint32("svip.request.id", "Id", base.HEX),
	request_leader = ProtoField.uint32("svip.request.leader", "Leader (hash)", base.HEX),
	request_choices = ProtoField.uint64("svip.request.choices", "Choices (Bloom filter)", base.HEX),
	request_age = ProtoField.uint24("svip.request.age", "Age (ms)"),
	request_seen = ProtoField.uint24("svip.request.seen", "Leader last seen (ms)"),
	request_state = ProtoField.uint8("svip.request.state", "State", base.DEC, { "open", "promoted", "ended" }, 0x03),
	request_beside = ProtoField.bool("svip.request.beside", "Leader may complete it while cut off", 8, nil, 0x04),
	request_begun = ProtoField.bool("svip.request.begun", "Begun", 8, nil, 0x08),
	writes = ProtoField.none("svip.writes", "End of writes"),
	writes_epoch = ProtoField.uint64("svip.writes.epoch", "Epoch"),
	writes_history = ProtoField.uint64("svip.writes.history", "Replication id (hash)", base.HEX),
	writes_offset = ProtoField.uint64("svip.writes.offset", "Replication offset"),
	writes_span = ProtoField.uint32("svip.writes.span", "Uncertainty (bytes)"),
	writes_rate = ProtoField.uint32("svip.writes.rate", "Bytes a second", base.DEC, nil, 0xfffffffc),
	writes_final = ProtoField.bool("svip.writes.final", "Final", 8, nil, 0x02),
	steering = ProtoField.none("svip.steering", "Steering"),
	steering_epoch = ProtoField.uint64("svip.steering.epoch", "Epoch"),
	steering_request = ProtoField.uint64("svip.steering.request", "Requested run id (hash)", base.HEX),
	steering_redis = ProtoField.uint64("svip.steering.redis", "Address of Redis (hashes)", base.HEX),
	steering_denied = ProtoField.bool("svip.steering.denied", "CONFIG denied", 8, nil, 0x02),
	steering_renamed = ProtoField.bool("svip.steering.renamed", "CONFIG renamed", 8, nil, 0x04),
	steering_no_store = ProtoField.bool("svip.steering.no_store", "Cannot store state", 8, nil, 0x08),
	steering_track = ProtoField.bool("svip.steering.track_fails", "track-script fails", 8, nil, 0x10),
	steering_unsure = ProtoField.bool("svip.steering.track_unsure", "track-script has not passed", 8, nil, 0x20),
	steering_bounded = ProtoField.bool("svip.steering.bounded", "Applies max-data-loss", 16, nil, 0x40),
	steering_beyond = ProtoField.bool("svip.steering.beyond", "Redis lacks more than max-data-loss", 16, nil, 0x80),
	steering_empty = ProtoField.bool("svip.steering.empty", "Redis has no data", 16, nil, 0x100),
	steering_blocked = ProtoField.bool("svip.steering.blocked", "Redis is blocked", 16, nil, 0x200),
	steering_lacks = ProtoField.uint16("svip.steering.lacks", "Seconds that Redis lacks"),
	tag = ProtoField.bytes("svip.tag", "Tag (BLAKE2b, not verified)"),
}
svip.fields = f

local malformed = ProtoExpert.new("svip.malformed", "Malformed heartbeat", expert.group.MALFORMED,
    expert.severity.ERROR)
svip.experts = { malformed }

local function header(tree, b)
	tree:add(f.magic, b(0, 4))
	tree:add(f.version, b(4, 1))
	tree:add(f.key_id, b(5, 1))
	local flags = tree:add(f.flags, b(6, 2))
	flags:add(f.maintenance, b(6, 2))
	flags:add(f.observe, b(6, 2))
	flags:add(f.leaving, b(6, 2))
	flags:add(f.joint, b(6, 2))
	tree:add(f.cluster, b(8, 8))
	tree:add(f.node, b(16, 16))
	tree:add(f.incarnation, b(32, 8))
	tree:add(f.sequence, b(40, 8))
	tree:add(f.sent_us, b(48, 8))
	tree:add(f.program, b(56, 4), string.format("%d.%d.%d", b(56, 2):uint(), b(58, 1):uint(), b(59, 1):uint()))
	tree:add(f.lease_ms, b(60, 4))
	tree:add(f.guard_ms, b(64, 4))
	tree:add(f.serial, b(68, 8))
	tree:add(f.digest_safety, b(76, 16))
	tree:add(f.digest_all, b(92, 16))
	tree:add(f.n_echoes, b(108, 1))
	tree:add(f.n_instances, b(109, 1))
	tree:add(f.reserved, b(110, 2))
end

-- Dissects the echo at offset `at`. Returns the offset after it, or nil if it does not end before `last`.
local function echo(tree, b, at, last)
	local same = at < last and b(at, 1):uint() % 2 == 1
	local len = same and 21 or 37
	if at + len > last then
		return nil
	end
	local t = tree:add(f.echo, b(at, len))
	t:add(f.echo_flags, b(at, 1)):add(f.echo_same, b(at, 1))
	if not same then
		t:add(f.echo_node, b(at + 1, 16))
	end
	t:add(f.echo_incarnation, b(at + len - 20, 8))
	t:add(f.echo_sent_us, b(at + len - 12, 8))
	t:add(f.echo_held_us, b(at + len - 4, 4))
	return at + len
end

-- The id of an extra record is its instance's id XOR a constant. So such a record is recognised only once
-- that instance has been seen in the capture.
local seen = {}

local function derived(id, constant)
	return seen[id:bxor(UInt64.fromhex(constant)):tohex()]
end

-- A record of four 64-bit numbers.
local function numbers(tree, b, at, kind, names)
	local t = tree:add(f[kind], b(at, INSTANCE))
	for i, name in ipairs(names) do
		t:add(f[kind .. "_" .. name], b(at + 16 + 8 * i, 8))
	end
	return at + INSTANCE
end

local function writes(tree, b, at)
	local t = tree:add(f.writes, b(at, INSTANCE))
	t:add(f.writes_epoch, b(at + 24, 8))
	t:add(f.writes_history, b(at + 32, 8))
	t:add(f.writes_offset, b(at + 40, 8))
	t:add(f.writes_span, b(at + 48, 4))
	t:add(f.writes_rate, b(at + 52, 4))
	t:add(f.writes_final, b(at + 55, 1))
	return at + INSTANCE
end

local function steering(tree, b, at)
	local t = tree:add(f.steering, b(at, INSTANCE))
	t:add(f.steering_epoch, b(at + 24, 8))
	t:add(f.steering_request, b(at + 32, 8))
	t:add(f.steering_redis, b(at + 40, 8))
	for _, flag in ipairs({ f.steering_denied, f.steering_renamed, f.steering_no_store, f.steering_track, f.steering_unsure }) do
		t:add(flag, b(at + 55, 1))
	end
	for _, flag in ipairs({ f.steering_bounded, f.steering_beyond, f.steering_empty, f.steering_blocked }) do
		t:add(flag, b(at + 54, 2))
	end
	t:add(f.steering_lacks, b(at + 52, 2))
	return at + INSTANCE
end

local function conflict(tree, b, at)
	local t = tree:add(f.conflict, b(at, INSTANCE))
	t:add(f.conflict_high, b(at + 24, 8))
	t:add(f.conflict_low, b(at + 40, 8))
	t:add(f.conflict_mac, b(at + 48, 6))
	return at + INSTANCE
end

local function request(tree, b, at)
	local t = tree:add(f.request, b(at, INSTANCE))
	t:add(f.request_epoch, b(at + 24, 8))
	t:add(f.request_id, b(at + 32, 4))
	t:add(f.request_leader, b(at + 36, 4))
	t:add(f.request_choices, b(at + 40, 8))
	t:add(f.request_age, b(at + 48, 3))
	t:add(f.request_seen, b(at + 51, 3))
	for _, flag in ipairs({ f.request_state, f.request_beside, f.request_begun }) do
		t:add(flag, b(at + 55, 1))
	end
	return at + INSTANCE
end

local function instance(tree, b, at, last)
	if at + INSTANCE > last then
		return nil
	end
	local id = b(at, 8):uint64()
	if derived(id, "706f736974696f6e") or derived(id, "70726f6d6f746564") or derived(id, "736e617073686f74") then
		return numbers(tree, b, at, "position", { "epoch", "history", "offset", "age" })
	elseif derived(id, "6d6f646966696564") then
		return numbers(tree, b, at, "changes", { "keys", "sample", "end", "quiet" })
	elseif derived(id, "6f776e7265646973") then
		return numbers(tree, b, at, "replica", { "keys", "history", "offset", "flags" })
	elseif derived(id, "746f6f7374616c65") then
		return numbers(tree, b, at, "lack", { "ms", "incarnation", "offset", "flags" })
	elseif derived(id, "636f6e666c696374") then
		return conflict(tree, b, at)
	elseif derived(id, "666f6c6c6f777570") then
		return request(tree, b, at)
	elseif derived(id, "7772697465656e64") then
		return writes(tree, b, at)
	elseif derived(id, "7374656572696e67") then
		return steering(tree, b, at)
	elseif b(at + 8, 1):uint() ~= 0 then -- extra records have state 0
		seen[id:tohex()] = true
	end
	local t = tree:add(f.instance, b(at, INSTANCE))
	local holding = b(at + 9, 1):uint() % 2 == 1
	t:append_text(": " .. (STATES[b(at + 8, 1):uint()] or "?") .. (holding and ", holding" or ""))
	t:add(f.id, b(at, 8))
	t:add(f.state, b(at + 8, 1))
	t:add(f.instance_flags, b(at + 9, 1)):add(f.holding, b(at + 9, 1))
	t:add(f.instance_reserved, b(at + 10, 2))
	t:add(f.lease_left_ms, b(at + 12, 4))
	t:add(f.hold_epoch, b(at + 16, 8))
	t:add(f.claim_epoch, b(at + 24, 8))
	t:add(f.claim_id, b(at + 32, 8))
	t:add(f.yield_epoch, b(at + 40, 8))
	t:add(f.yield_id, b(at + 48, 8))
	return at + INSTANCE
end

local function body(tree, b, last)
	local at = HEADER
	if b(7, 1):bitfield(4, 1) == 1 then -- joint
		if at + NEXT > last then
			return false
		end
		tree:add(f.digest_next, b(at, NEXT))
		at = at + NEXT
	end
	for _ = 1, b(108, 1):uint() do
		at = at and echo(tree, b, at, last)
	end
	for _ = 1, b(109, 1):uint() do
		at = at and instance(tree, b, at, last)
	end
	return at == last
end

function svip.dissector(b, pinfo, root)
	if b:len() < 8 or b(0, 4):string() ~= "SVIP" then
		return 0
	end
	local tree = root:add(svip, b())
	pinfo.cols.protocol = "SVIP"
	if b(4, 1):uint() ~= 1 then
		pinfo.cols.info = "Heartbeat of version " .. b(4, 1):uint()
		return b:len()
	end
	if b:len() < HEADER + TAG then
		tree:add_proto_expert_info(malformed)
		return b:len()
	end
	header(tree, b)
	if not body(tree, b, b:len() - TAG) then
		tree:add_proto_expert_info(malformed)
	end
	tree:add(f.tag, b(b:len() - TAG, TAG))
	pinfo.cols.info = string.format("Heartbeat seq %s, %d echoes, %d instances", tostring(b(40, 8):uint64()),
	    b(108, 1):uint(), b(109, 1):uint())
	return b:len()
end

svip:register_heuristic("udp", function(b, pinfo, root)
	if b:len() < 8 or b(0, 4):string() ~= "SVIP" then
		return false
	end
	svip.dissector(b, pinfo, root)
	return true
end)

// The rows that an id plan begins with, and their stored values.
#include "run.hpp"
#include "Plugins/AccelerationBasics/changes/row_groups.hpp"
#include "Plugins/AccelerationBasics/lookups/lookups.hpp"
#include "Plugins/AccelerationBasics/lookups/join_index.hpp"

namespace lbx::ids {

using namespace duckdb;

// The rows are selected even if another statement has left all that follows, so that they count against its limit.
LeafRows OpenLeaf(ClientContext &context, const Leaf &leaf) {
	LeafRows result;
	auto add = [&](idx_t group, const uint64_t *bits, idx_t count) {
		auto &own = result.groups.emplace_back(LeafRows::Group{group, result.count, count});
		if (auto all = result.snapshot->Group(group).rows; count < all) {
			own.bits.assign(bits, bits + (all + 63) / 64);
		}
		result.count += count;
	};
	if (!leaf.scan) {
		result.snapshot = TakeDerivedRows(context, leaf.derived);
		for (idx_t group = 0; group < result.snapshot->GroupCount(); group++) {
			add(group, nullptr, result.snapshot->Group(group).rows);
		}
		return result;
	}
	result.scan = InstanceOf(context, leaf.scan);
	result.snapshot = result.scan->Dataset();
	SelectRows(context, *result.scan, add);
	result.version =
		DigestWriter().Add(leaf.relation->digest).Add(result.scan->Key()).Add(PlacesOf(*result.snapshot)).Finish();
	return result;
}

RowsPtr ListLeafRows(Run &run, const LeafRows &leaf) {
	auto rows = make_shared_ptr<Rows>();
	rows->count = leaf.count;
	rows->in_groups = run.Allocate<uint32_t>(leaf.count);
	run.ForEach(leaf.groups.size(), run.WorkersFor(leaf.count), [&](idx_t index, idx_t) {
		auto &group = leaf.groups[index];
		auto next = rows->in_groups.Data() + group.start;
		if (group.bits.empty()) {
			std::iota(next, next + group.count, 0);
		}
		for (idx_t word = 0; word < group.bits.size(); word++) {
			for (auto bits = group.bits[word]; bits; bits &= bits - 1) {
				*next++ = word * 64 + __builtin_ctzll(bits);
			}
		}
	});
	return rows;
}

static void FetchStored(Run &run, const Column &column, const Ids &rows, ValuesWriter &writer) {
	auto &leaf = run.leaves[column.relation->leaf];
	auto in_groups = run.RowsOf(*column.relation).in_groups.Data();
	auto group = leaf.groups.begin();
	auto place_of = [&](uint32_t number) -> uint32_t {
		if (number == 0) {
			return JoinIndex::NO_PLACE;
		}
		if (idx_t row = number - 1; row - group->start >= group->count) {
			group = std::partition_point(leaf.groups.begin(), leaf.groups.end(),
			                             [&](auto &own) { return own.start + own.count <= row; });
		}
		return group->number * Dimension::GROUP_PLACES + in_groups[number - 1];
	};
	for (idx_t start = 0; start < rows.count; start += STANDARD_VECTOR_SIZE) {
		run.CheckInterrupt();
		auto count = MinValue<idx_t>(STANDARD_VECTOR_SIZE, rows.count - start);
		uint32_t places[STANDARD_VECTOR_SIZE];
		std::transform(rows.Data() + start, rows.Data() + start + count, places, place_of);
		Vector values(column.type, count);
		FetchRows(*leaf.snapshot, column.index, places, count, values);
		writer.Write(values, start, count);
	}
}

ValuesPtr ReadStored(Run &run, const Column &column, const IdsPtr &rows) {
	auto &leaf = run.leaves[column.relation->leaf];
	ValuesWriter writer(run, column.type, rows ? rows->count : leaf.count);
	if (rows) {
		FetchStored(run, column, *rows, writer);
		return writer.Finish();
	}
	auto in_groups = run.RowsOf(*column.relation).in_groups.Data();
	run.ForEach(leaf.groups.size(), writer.IsSerial() ? 1 : run.WorkersFor(leaf.count), [&](idx_t index, idx_t) {
		auto &group = leaf.groups[index];
		leaf.snapshot->Verify(group.number, {column.index});
		DataChunk decoded;
		decoded.Initialize(Allocator::DefaultAllocator(), {column.type});
		for (idx_t start = 0; start < group.count; start += STANDARD_VECTOR_SIZE) {
			auto count = MinValue<idx_t>(STANDARD_VECTOR_SIZE, group.count - start);
			auto list = in_groups + group.start + start;
			auto slice =
				list[count - 1] - list[0] + 1 == count ? Slice{list[0], nullptr, count} : Slice{0, list, count};
			decoded.Reset();
			DecodeCopy(column.type, leaf.snapshot->Group(group.number).columns[column.index], slice, decoded.data[0]);
			writer.Write(decoded.data[0], group.start + start, count);
		}
		leaf.snapshot->CheckMemory(group.number);
	});
	return writer.Finish();
}

PresencePtr ReadStoredPresence(Run &run, const Column &column) {
	auto &leaf = run.leaves[column.relation->leaf];
	shared_ptr<Presence> presence;
	for (auto &group : leaf.groups) {
		auto chunk = ChunkOf(leaf.snapshot->Group(group.number), column.index, column.type);
		if (!chunk.validity && chunk.encoding != LBX_ALL_NULL) {
			continue;
		}
		if (!presence) {
			presence = run.NewPresence(leaf.count);
			memset(presence->Data(), 1, leaf.count);
		}
		leaf.snapshot->Verify(group.number, {column.index});
		auto rows = run.RowsOf(*column.relation).in_groups.Data() + group.start;
		std::transform(rows, rows + group.count, presence->Data() + group.start, [&](uint32_t row) {
			return chunk.encoding != LBX_ALL_NULL && (chunk.validity[row / 64] >> row % 64 & 1);
		});
		leaf.snapshot->CheckMemory(group.number);
	}
	return presence;
}

} // namespace lbx::ids

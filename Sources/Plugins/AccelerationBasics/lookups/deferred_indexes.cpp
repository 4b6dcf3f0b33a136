// A join index is built while a statement is planned, on one thread and over all of the dimension's rows. Where that
// would take much longer than the plain plan, the statement does without it, and a warm-up builds it.
#include "../facts/facts.hpp"
#include "join_index.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// In nanoseconds for each row: of an array by an integer, of a hash table, and the least that a fact's row costs.
constexpr idx_t DENSE_ROW_COST = 6, HASHED_ROW_COST = 70, FACT_ROW_COST = 2;
// No statement notices this much.
constexpr idx_t FREE_BUILD_COST = 6'000'000;

// In the object cache while plans do without the index of that definition.
struct AwaitedIndex final : ObjectCacheEntry {
	explicit AwaitedIndex(idx_t bytes) : bytes(bytes) {}
	static string ObjectType() { return "lbx_awaited_join_index"; }
	string GetObjectType() override { return ObjectType(); }
	optional_idx GetEstimatedCacheMemory() const override { return bytes; }

	const idx_t bytes;
	const std::shared_ptr<int> token = std::make_shared<int>();
};

// A warm-up reads only rows that are in this process.
bool CanWarmUp(ClientContext &context, const QueryFacts &facts) {
	return !context.registered_state->Get<StageShards>(StageShards::KEY) && !facts.HasRowsElsewhere();
}

} // namespace

idx_t JoinIndex::RowCost(const Dimension &dimension) {
	bool may_be_dense = dimension.keys.size() == 1 && !dimension.HasValidity() && !dimension.matches_null[0] &&
	                    KindOf(dimension.keys[0]->return_type) == LBX_VALUE_INTEGER &&
	                    ColumnOf(WithoutIntegerWidening(*dimension.keys[0]));
	return may_be_dense ? DENSE_ROW_COST : HASHED_ROW_COST;
}

bool JoinIndex::IsDeferred(ClientContext &context, const Dimension &dimension, idx_t fact_rows) {
	if (dimension.unfiltered) {
		return IsDeferred(context, *dimension.unfiltered, fact_rows);
	}
	auto state = FactsState::Of(context);
	// The next statement may need another index: of a table's next version, or with other constants.
	if (!state || !state->defers_join_indexes || dimension.is_table || !IsFixed(dimension) || !state->looked_up ||
	    !state->facts || !CanWarmUp(context, *state->facts)) {
		return false;
	}
	auto rows = dimension.Rows();
	auto rows_max = (FREE_BUILD_COST + fact_rows * FACT_ROW_COST) / RowCost(dimension);
	auto &cache = ObjectCache::GetObjectCache(context);
	auto earlier = CachedObjects::Of(context).Get<JoinIndex>(dimension.definition);
	if (rows->RowCount() <= rows_max || (earlier && earlier->name == NameOf(dimension))) {
		return false;
	}
	JoinIndex trial;
	trial.NoteGroups(dimension);
	if (trial.Inherit(*rows, earlier).count <= rows_max) {
		return false;
	}
	auto awaited =
		cache.GetOrCreateWithTypePrefix<AwaitedIndex>(dimension.definition, 256 + dimension.definition.size());
	// A build that ended just now has not removed this entry.
	if (!awaited || CachedObjects::Of(context).Get<JoinIndex>(dimension.definition) != earlier) {
		return false;
	}
	state->looked_up->awaited.push_back(awaited->token);
	return true;
}

void JoinIndex::NoteBuilt(ClientContext &context, const Dimension &dimension) {
	ObjectCache::GetObjectCache(context).DeleteWithTypePrefix<AwaitedIndex>(dimension.definition);
}

} // namespace lbx

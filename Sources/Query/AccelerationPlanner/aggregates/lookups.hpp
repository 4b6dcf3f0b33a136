// A column of a dimension as a function of the fact's key: lbx_lookup(key) reads an array that the key indexes. With it
// a star join is an aggregate over the fact alone (star_joins.hpp).
#pragma once
#include "expressions.hpp"
#include "numbering.hpp"

#include "duckdb/storage/object_cache.hpp"

namespace lbx {

// Immutable. The instance's object cache keeps it, counts it against the memory limit, and evicts it when it must.
struct LookupArray final : duckdb::ObjectCacheEntry {
	static string ObjectType() { return "lbx_lookup"; }
	string GetObjectType() override { return ObjectType(); }
	duckdb::optional_idx GetEstimatedCacheMemory() const override { return bytes; }

	// `value_count` stands for NULL, and for a key that the dimension lacks.
	uint32_t IdOf(int64_t key) const {
		auto place = uint64_t(key) - uint64_t(first_key);
		return place < ids.size() ? ids[place] : value_count;
	}
	// Writes the id of each key, which are 64-bit integers.
	void IdsOf(Vector &keys, idx_t count, uint32_t *result) const;

	bool has_unique_keys = true;
	idx_t key_count = 0, bytes = 256;
	int64_t first_key = 0;
	std::vector<uint32_t> ids;
	uint32_t value_count = 0;
	// By id, with a NULL at the end.
	unique_ptr<Vector> values;
};

struct Lookup final : duckdb::FunctionData {
	// Without a column the value is true: it tells whether the dimension has the key.
	Lookup(const shared_ptr<Snapshot> &dimension, column_t key, duckdb::optional_idx column)
		: dimension(dimension), serial(dimension->serial), key(key), column(column) {}
	unique_ptr<FunctionData> Copy() const override { return duckdb::make_uniq<Lookup>(*this); }
	bool Equals(const FunctionData &other) const override { return Name() == other.Cast<Lookup>().Name(); }

	// Whether the column's integers are dense enough to index an array. They may still repeat.
	static bool SuitsAsKey(const Snapshot &dimension, column_t key);
	// Builds the array unless it is cached. Throws "lbx:replan" once the dimension has retired.
	shared_ptr<LookupArray> Load(ClientContext &context) const;
	Bound Call(ClientContext &context, Bound fact_key) const;

private:
	string Name() const;

	weak_ptr<Snapshot> dimension;
	uint64_t serial;
	column_t key;
	duckdb::optional_idx column;
};

// Null for another expression.
const Lookup *LookupOf(const Expression &expression);
bool HasLookup(const Expression &expression);
// The first argument of a lookup.
const Expression &KeyOfLookup(const Expression &call);

// A condition on one looked-up column, evaluated once for each of its values and not for each row.
class LookupCondition {
public:
	// Null for any other condition. Its columns are references.
	static unique_ptr<LookupCondition> Of(ClientContext &context, const Expression &condition);
	// Writes 1 for the rows that pass, and 0 for the others.
	void Evaluate(DataChunk &input, int64_t *passing);

private:
	shared_ptr<LookupArray> array;
	std::vector<uint8_t> passes;
	Bound key;
	unique_ptr<duckdb::ExpressionExecutor> executor;
};

} // namespace lbx

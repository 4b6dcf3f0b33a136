// From a key to the dimension's row that has it. Building it checks that no key has two rows, or with a validity range
// that no two rows of a key overlap. It copies the keys, so it holds on to no snapshot.
#pragma once
#include "../changes/row_groups.hpp"
#include "dimension.hpp"

#include "duckdb/storage/object_cache.hpp"
#include "collector.hpp"

#include "Plugins/DuckDBScan/cached_objects.hpp"

namespace lbx {

// Immutable. The instance's object cache keeps it, counts it against the memory limit, and evicts it when it must.
class JoinIndex final : public CachedObject {
public:
	static constexpr uint32_t NO_PLACE = UINT32_MAX;
	static constexpr lbx_cached_kind KIND = LBX_CACHED_JOIN_INDEX;

	// Builds it unless it is cached. Null if the join is not to-one, an expression of the dimension fails, or there is
	// no memory for it. One that the dimension shares also finds the rows that its conditions reject.
	static shared_ptr<JoinIndex> Of(ClientContext &context, const Dimension &dimension);
	// Null unless it is cached for this version.
	static shared_ptr<JoinIndex> Cached(ClientContext &context, const Dimension &dimension);
	// Whether the plan is to do without it for now, since building it would take much longer than the plain plan. The
	// plan then holds until it is built.
	static bool IsDeferred(ClientContext &context, const Dimension &dimension, idx_t fact_rows);

	// `arguments` begin with the keys; with a validity range, with their number and a time.
	void Find(DataChunk &arguments, uint32_t *places) const;
	// The numbers of keys, which are the same whenever it is built from the same rows. NO_PLACE for those that it
	// lacks.
	void FindKeys(DataChunk &keys, uint32_t *numbers) const;
	// Whether its only key has every integer of the zone.
	bool HasAll(const Zone &zone) const;
	// Whether it has indexed only the rows that came since an earlier version.
	bool HasBase() const { return base != nullptr; }

	static string ObjectType() { return "lbx_join_index"; }
	string GetObjectType() override { return ObjectType(); }
	duckdb::optional_idx GetEstimatedCacheMemory() const override;

private:
	struct Period {
		int64_t first, last;
		uint32_t key, place;
	};

	static string NameOf(const Dimension &dimension) { return dimension.definition + " at " + dimension.version; }
	// Whether it has a cache entry of its own, which is named by its definition.
	static bool IsFixed(const Dimension &dimension) {
		return dimension.conditions.empty() && !dimension.has_nested_table;
	}

	// deferred_indexes.cpp. About the nanoseconds that indexing a row takes.
	static idx_t RowCost(const Dimension &dimension);
	// Outdates the plans that do without it.
	static void NoteBuilt(ClientContext &context, const Dimension &dimension);

	// index_changes.cpp
	void NoteGroups(const Dimension &dimension);
	// Takes `earlier` or its base for the base, if that pays. Returns the rows that are left to index.
	CandidateRows Inherit(const Snapshot &rows, shared_ptr<JoinIndex> earlier);
	// Returns how many it has found.
	idx_t FindInBase(DataChunk &keys, uint32_t *places) const;

	bool Build(ClientContext &context, const Dimension &dimension, shared_ptr<JoinIndex> earlier);
	// Counts its present size against the memory limit, or throws.
	void Reserve();
	void Allocate(const Dimension &dimension, const CandidateRows &indexed, idx_t bytes_max);
	void FindInOwn(DataChunk &arguments, uint32_t *places) const;
	bool Add(const Dimension &dimension, DataChunk &values, const uint32_t *places);
	bool AddDense(const Dimension &dimension, DataChunk &values, const uint32_t *places);
	bool SortPeriods(bool may_overlap);
	void FindPeriodStarts();
	// The slot that has the key, or the empty one where it belongs.
	idx_t Probe(std::string_view key, uint64_t hash) const;
	std::string_view KeyAt(uint32_t number) const;
	void Grow();

	// While it is being built, and for as long as it is in no cache.
	std::optional<Reservation> memory;
	bool is_usable = false, is_dense = false, has_validity = false;
	vector<bool> matches_null;
	// Dense: the place for each integer from `first_key` on. Otherwise the place for each key, by its number.
	std::vector<uint32_t> key_places;
	int64_t first_key = 0;
	idx_t key_count = 0;
	// A hash table of the keys' numbers, and the keys' bytes.
	std::vector<uint32_t> slots;
	std::vector<uint64_t> key_ends;
	std::string key_bytes;
	// Sorted by key and time. `key_places` then has where each key's begin, and where the last one's end.
	std::vector<Period> periods;

	// Equal for the versions of one dimension. Empty, like `groups`, if each version is indexed whole.
	string lineage;
	std::vector<ShownRows> groups;
	vector<GroupID> group_ids;
	// A whole index of an earlier version, and where each of its row groups is now. NO_PLACE for those that are gone.
	shared_ptr<JoinIndex> base;
	std::vector<uint32_t> base_groups;
};

} // namespace lbx

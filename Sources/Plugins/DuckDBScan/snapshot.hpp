// An immutable set of row groups with names and types: what a table entry shows and a scan reads.
//
// Trust: a snapshot reads the row groups' pointers without further checks, once `Verify` has said that their content is
// sound; until then only their statistics are used. Whoever makes the row groups has verified, or verifies when asked, that every array lies inside its memory and is 16-byte aligned, that offsets ascend and end inside their heap or
// child, that codes are below `dictionary_count` (at NULLs too), that VARCHAR bytes are UTF-8, and that validity is
// padded to whole words. `Make` verifies only shapes: column counts, encodings and widths against the types.
#pragma once
#include "engine.hpp"

#include <mutex>

namespace lbx {

// Of a relation whose rows are on other workers: see stages/.
struct Sharding {
	idx_t count;
	column_t key;
	string version;

	// Of an integer-like column. With min > max there are only NULLs.
	struct Bounds {
		int64_t min, max;
		bool has_nulls;
	};
	// Spread by date: `key` is the time column, `count` the workers, and each period has the bounds of its times.
	bool is_spread = false;
	vector<std::pair<int64_t, Bounds>> periods;
	vector<Bounds> columns;
};

// See lbx_dataset. Empty for relations that are not accelerated.
struct DatasetInfo {
	string id, source_snapshot;
	int64_t loaded_micros = 0;
	duckdb::optional_idx time_column;
	vector<std::pair<uint64_t, uint32_t>> epochs;
};

struct Subcolumns;

class Snapshot {
public:
	// Null when the shapes do not fit the types.
	static shared_ptr<Snapshot> Make(const lbx_relation &relation);
	// The rows of a table with the statistics of its facts, as acceleration reads them: each row group is an epoch.
	static shared_ptr<Snapshot> WithFacts(shared_ptr<Snapshot> rows, shared_ptr<Snapshot> facts);
	// No rows, and of the columns only about how many values they have.
	static shared_ptr<Snapshot> Estimated(vector<LogicalType> types, const vector<idx_t> &distinct, idx_t rows);
	// Runs `release`. May happen on any thread: the last to let go of the snapshot.
	~Snapshot();
	Snapshot() = default;
	Snapshot(const Snapshot &) = delete;

	// Before it is read: gives its columns the types of the plan that computed them, which say more than those of the C
	// interface. False if they are of other kinds.
	bool Retype(const vector<LogicalType> &exact);

	// Before it is read: see subcolumns.hpp. Tables, and relations whose rows are elsewhere, get none.
	void AddSubcolumns();
	duckdb::optional_idx Subcolumn(column_t parent, idx_t field) const;
	// The columns before the subcolumns.
	idx_t OwnCount() const;

	idx_t ColumnCount() const {
		return types.size();
	}
	// Begins the names of a table's last columns that no statement sees. Behind it stands the expression whose terms the column has, or NULL.
	static constexpr const char *HIDDEN = "lbx_terms of ";
	idx_t ShownCount() const {
		auto is_hidden = [](const string &name) { return name.rfind(HIDDEN, 0) == 0; };
		return std::find_if(names.begin(), names.begin() + OwnCount(), is_hidden) - names.begin();
	}
	idx_t GroupCount() const {
		return groups.size();
	}
	// Rows there are, or of which the facts are.
	idx_t RowCount() const {
		return groups.empty() ? facts_rows : starts.back();
	}
	// Whether some group is absent.
	bool is_partial = false;
	// Only the few rows that an index has found are visible, so work on a whole dictionary would not pay.
	bool is_sparse = false;
	bool IsAbsent(idx_t group) const { return !types.empty() && groups[group]->columns[0].encoding == LBX_ABSENT; }
	bool IsSpread() const { return sharding && sharding->is_spread; }
	bool IsOfTable() const { return statistics_version != 0; }
	// Whether the group's statistics are those of exactly the rows that the snapshot sees.
	bool HasExactStatistics(idx_t group) const {
		return !groups[group]->visible &&
		       (!IsOfTable() || (group < dataset.epochs.size() && dataset.epochs[group].first));
	}
	const lbx_row_group &Group(idx_t group) const {
		return *groups[group];
	}
	// The row id of the group's first row; the others follow it.
	int64_t FirstRowID(idx_t group) const {
		return groups[group]->first_row_id >= 0 ? groups[group]->first_row_id : int64_t(starts[group]);
	}
	// The place of the group's first row among the snapshot's.
	idx_t GroupStart(idx_t group) const {
		return starts[group];
	}
	idx_t GroupOf(idx_t row) const { return std::upper_bound(starts.begin(), starts.end(), row) - starts.begin() - 1; }
	// Throws once a page of the group's memory could not be read: what was read from it may be wrong.
	void CheckMemory(idx_t group) const {
		auto damage = groups[group]->damage;
		if (damage && *static_cast<const volatile uint8_t *>(damage)) {
			ThrowDamaged();
		}
	}
	// Throws if the content of one of these columns (virtual ones aside) is damaged. Before a scan reads a group.
	void Verify(idx_t group, const vector<column_t> &columns) const;
	// Statistics of one row group's column, or of its row ids; built anew at each call.
	BaseStatistics GroupStatistics(idx_t group, column_t column) const;
	// Statistics of the whole column; null for virtual columns.
	unique_ptr<BaseStatistics> ColumnStatistics(column_t column) const;
	// The strings of a dictionary-encoded column as a vector of `dictionary_count` entries, and one more that is NULL
	// when the column has nulls. Built at the first call, shared by all threads.
	const duckdb::buffer_ptr<duckdb::VectorChildBuffer> &Dictionary(idx_t group, idx_t column) const;

	// Unique in the process.
	const uint64_t serial = ++last_serial;
	DatasetInfo dataset;
	vector<string> names;
	vector<LogicalType> types;
	vector<bool> not_null;
	bool is_postgres = false; // a dataset's dialect
	uint64_t statistics_version = 0;
	unique_ptr<Sharding> sharding; // then it has facts, and no rows

private:
	static inline std::atomic<uint64_t> last_serial{0};
	[[noreturn]] static void ThrowDamaged();

	struct DictionarySlot {
		std::once_flag once;
		duckdb::buffer_ptr<duckdb::VectorChildBuffer> strings;
	};

	column_t RootOf(column_t column) const;
	// For the columns that have none yet.
	void SumStatistics();
	void TakeFacts(const lbx_relation &relation);

	vector<const lbx_row_group *> groups;
	vector<idx_t> starts;                           // one more than groups: the last is the number of rows
	vector<unique_ptr<BaseStatistics>> statistics;  // one a column; none for a live relation's scan
	idx_t facts_rows = 0;
	std::unique_ptr<DictionarySlot[]> dictionaries; // group * ColumnCount() + column
	shared_ptr<Snapshot> viewed_rows, viewed_facts; // see WithFacts
	bool has_facts = false;
	shared_ptr<Subcolumns> subcolumns;
	void *owner = nullptr;
	void (*release)(void *) = nullptr;
};

// Whether a column's encoding and width can be read as the type.
bool ShapeFits(const LogicalType &type, const lbx_column &column);

} // namespace lbx

// The C handle: one strong reference.
struct lbx_snapshot {
	lbx::shared_ptr<lbx::Snapshot> snapshot;
};

// What the rest of a plan says of the rows that a scan need give, and how the scan uses that (ADR 0056).
//
// The joins and filters that these conditions come from stay in the plan. So a scan may ignore any condition, and gives
// at least the rows that meet all of them.
#pragma once
#include "join_key_set.hpp"
#include "layers.hpp"

namespace lbx {

// Where a key set comes from.
struct KeySource {
	explicit KeySource(LogicalType type) : type(std::move(type)) {}

	const LogicalType type;
	// Expressions that read no row, which each scan computes as it starts.
	vector<unique_ptr<duckdb::Expression>> values;
	// Without those: what the narrow side of a join has given in this run. The scan starts after that side has ended.
	weak_ptr<const JoinKeySet> collected;
	// Whether some scan reads it, and whether one needs more than its bounds.
	bool is_read = false, needs_keys = false;
};

// `column comparison k` holds for some key k.
struct KeyTest {
	column_t column = 0;
	// =, IS NOT DISTINCT FROM, <, <=, > or >=.
	duckdb::ExpressionType comparison = duckdb::ExpressionType::COMPARE_EQUAL;
	// If not 0, the column is a time, and what is compared is a truncation of it that lies within so many days.
	int64_t margin_days = 0;
	// With a margin: the units of the column and of the keys.
	int64_t column_ticks_per_day = 0, key_ticks_per_day = 0;
	// The rows are those of an IN's subquery. Any NULL among them matters, and with a NULL key any row does.
	bool is_of_subquery = false;
	// What equals a key is a cast of the column that loses nothing, so the keys are cast back.
	bool is_cast = false;
	shared_ptr<KeySource> source;

	bool IsEquality() const {
		return comparison == duckdb::ExpressionType::COMPARE_EQUAL ||
		       comparison == duckdb::ExpressionType::COMPARE_NOT_DISTINCT_FROM;
	}
};

// At least one of its tests holds. Several are all equalities without a margin.
using KeyCondition = vector<KeyTest>;

// A condition by equality, with this run's keys.
struct KeyMembership {
	struct Test {
		column_t column;
		shared_ptr<const JoinKeySet> keys;
		bool keeps_nulls;
	};
	vector<Test> any;
	// Of the relation's rows, by the number of keys.
	double share = 0;
	// It repeats an IN filter of DuckDB's, so it is dropped where many rows pass.
	bool is_pushed = false;
};

// The conditions of one run of a scan.
class ScanConditions {
public:
	// `pushed` are DuckDB's filters, with those of finished joins.
	ScanConditions(ClientContext &context, const ScanBindData &scan, const vector<column_t> &columns,
	               optional_ptr<duckdb::TableFilterSet> pushed);

	// The pushed filters, and the bounds of the keys. Null if there are none.
	optional_ptr<duckdb::TableFilterSet> Filters() const { return filters; }
	// By the statistics of a row group.
	bool MayPass(const Snapshot &rows, idx_t group) const;
	// The rows that automatic indexes find for the most selective condition.
	FoundRows FindByIndex(ClientContext &context, const shared_ptr<Snapshot> &rows, const vector<idx_t> &groups);
	// A table's own index has given the rows.
	void NoteDeclaredIndex();
	// For EXPLAIN ANALYZE: a line for each test.
	string Describe(const Snapshot &rows) const;

	// The most selective comes first.
	vector<KeyMembership> memberships;
	// No row meets some condition.
	bool is_empty = false;
	// A join's keys are so few that an index would fetch their rows. Until there is one, only those rows count against
	// the tenant's bound, so that a statement is not refused for what the server has yet to learn.
	bool awaits_index = false;

private:
	struct Use {
		column_t column;
		shared_ptr<const JoinKeySet> keys;
		const char *how;
	};

	void Add(ClientContext &context, const KeyCondition &condition);
	void AddPushed(column_t column, const duckdb::TableFilter &filter);
	void AddBounds(const KeyTest &test, const JoinKeySet &keys);
	double ShareOf(column_t column, const JoinKeySet &keys) const;

	const ScanBindData &scan;
	const vector<column_t> columns;
	const shared_ptr<Snapshot> known;
	optional_ptr<duckdb::TableFilterSet> filters;
	unique_ptr<duckdb::TableFilterSet> own_filters;
	vector<Use> uses;
	// Equalities with a margin, whose periods may lie far apart.
	vector<std::pair<KeyTest, shared_ptr<const JoinKeySet>>> periods;
};

} // namespace lbx

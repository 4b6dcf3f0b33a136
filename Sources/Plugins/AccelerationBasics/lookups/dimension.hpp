// The other side of a to-one join: which rows of a dataset or table can be partners, and by what they are found.
// Its expressions are over that relation's columns, as terms are over the fact's.
#pragma once
#include "../changes/key_history.hpp"
#include "../facts/facts.hpp"
#include "Plugins/DuckDBScan/layers.hpp"

namespace lbx {

// The tables that one statement reads as dimensions, each at the statement's snapshot. It keeps their rows alive.
class DimensionTables {
public:
	using Reader = std::function<shared_ptr<Snapshot>(const shared_ptr<LiveRows> &)>;
	explicit DimensionTables(Reader read) : read(std::move(read)) {}

	shared_ptr<Snapshot> RowsOf(const shared_ptr<LiveRows> &table) {
		auto &rows = tables[table];
		return rows ? rows : rows = read(table);
	}

	// By their numbers. Empty until the operator that reads them starts.
	std::map<idx_t, shared_ptr<Snapshot>> derived;

private:
	const Reader read;
	std::map<shared_ptr<LiveRows>, shared_ptr<Snapshot>> tables;
};

// One end of the time in which a row is valid.
struct ValidityBound {
	Bound value;
	bool is_inclusive = false;
	// NULL means no bound. Otherwise such a row is never valid.
	bool is_open_if_null = false;
};

class JoinIndex;

// The rows of a relation that neither the bounds of its row groups nor its indexes rule out.
struct CandidateRows {
	vector<idx_t> groups;
	// Of those groups in which an index has found them.
	FoundRows found;
	idx_t count = 0;
};

// Set by AccelerationRuntime. `facts` are those of a table, and the conditions only compare columns with constants.
inline FoundRows (*find_dimension_rows)(ClientContext &, const shared_ptr<Snapshot> &rows,
                                        const shared_ptr<Snapshot> &facts, vector<Bound> conditions,
                                        const vector<idx_t> &groups) = nullptr;

struct Dimension {
	// Without its rows, and not sealed.
	unique_ptr<Dimension> Copy() const;
	// Once the expressions are there. False if one of them cannot be compared with those of other queries.
	bool Seal(const shared_ptr<Snapshot> &snapshot, const ExpressionSettings &settings);
	// Throws "lbx:replan" once they have retired.
	shared_ptr<Snapshot> Rows() const;
	bool HasValidity() const { return from.value != nullptr; }
	// Whether each statement has its own: it, or a dimension that it looks up, is a table or has slots.
	bool ReadsTable() const;
	void EachExpression(const std::function<void(Bound &)> &visit);
	// The keys, and then the ends of the validity range.
	vector<const Expression *> IndexedValues() const;

	// dimension_scans.cpp. `more` are conditions besides its own, and see only the rows that pass those.
	using Conditions = vector<const Expression *>;
	// Gives the values of `outputs`, and the places, of the rows that pass. A place is the row group times GROUP_PLACES
	// plus the row. Stops when `visit` returns false.
	static constexpr uint32_t GROUP_PLACES = 1 << 17;
	using Visitor = std::function<bool(DataChunk &values, const uint32_t *places)>;
	void Scan(ClientContext &context, const Conditions &more, const vector<const Expression *> &outputs,
	          const Visitor &visit) const;
	void ScanCandidates(ClientContext &context, const CandidateRows &candidates, const Conditions &more,
	                    const vector<const Expression *> &outputs, const Visitor &visit) const;
	// Among these row groups, or among all.
	CandidateRows FindCandidates(ClientContext &context, const Conditions &more,
	                             const vector<idx_t> *groups = nullptr) const;
	// The rows of the row groups whose bounds do not rule out the conditions.
	idx_t ScannedRows(const Conditions &more) const;
	// The least and greatest value of an integer column in those row groups.
	std::pair<int64_t, int64_t> ScannedRange(const Conditions &more, column_t column) const;
	// Whether a condition picks values, so that few rows are expected to pass, and finding them reads at most so many.
	bool IsSelective(ClientContext &context, const Conditions &more, idx_t scanned_rows_max) const;

	string relation;
	bool is_table = false;
	weak_ptr<LiveRows> table;
	shared_ptr<Snapshot> facts;
	// Of a derived relation: its number. No cache has its index, which is null while it has no rows yet.
	duckdb::optional_idx derived;
	shared_ptr<JoinIndex> index;
	// Another worker has sent its rows (sent_dimensions.hpp). It keeps them and its index alive.
	bool is_extract = false;
	// By column. A table has estimates only among its facts.
	vector<idx_t> distinct;

	vector<Bound> keys;
	// For each key: whether NULL matches NULL.
	vector<bool> matches_null;
	ValidityBound from, until;
	// Each sees only the rows that those before it have left, so a row policy guards all that follows it.
	vector<Bound> conditions;
	// It is only asked whether there is a partner.
	bool allows_duplicates = false;
	// Its index is that of all rows, which other users have too. A lookup applies the conditions to what that finds.
	bool shares_index = false;
	// The statement is under a row policy, so no choice of its plan may depend on how often a value occurs.
	bool hides_rows = false;

	// Set by Seal. Equal definitions and versions mean equal partners.
	string definition, version;
	bool has_nested_table = false;
	// The dimension whose index it shares.
	shared_ptr<const Dimension> unfiltered;

private:
	weak_ptr<Snapshot> rows;
	shared_ptr<Snapshot> held_rows;
};

// The rows of the row groups whose bounds do not rule out the conditions.
idx_t RowsThatMayPass(const Snapshot &rows, const Dimension::Conditions &conditions);

} // namespace lbx

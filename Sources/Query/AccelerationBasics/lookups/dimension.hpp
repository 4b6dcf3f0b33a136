// The other side of a to-one join: which rows of a dataset or table can be partners, and by what they are found.
// Its expressions are over that relation's columns, as terms are over the fact's.
#pragma once
#include "../facts/facts.hpp"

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

struct Dimension {
	// Without its rows, and not sealed.
	unique_ptr<Dimension> Copy() const;
	// Once the expressions are there. False if one of them cannot be compared with those of other queries.
	bool Seal(const shared_ptr<Snapshot> &snapshot, const ExpressionSettings &settings);
	// Throws "lbx:replan" once they have retired.
	shared_ptr<Snapshot> Rows() const;
	bool HasValidity() const { return from.value != nullptr; }
	// Whether it, or a dimension that it looks up, is a table.
	bool ReadsTable() const;
	void EachExpression(const std::function<void(Bound &)> &visit);
	// The keys, and then the ends of the validity range.
	vector<const Expression *> IndexedValues() const;

	// Gives the values of `outputs`, and the places, of the rows that pass the conditions and then `more`. A place is
	// the row group times GROUP_PLACES plus the row. Stops when `visit` returns false.
	static constexpr uint32_t GROUP_PLACES = 1 << 17;
	using Visitor = std::function<bool(DataChunk &values, const uint32_t *places)>;
	void Scan(ClientContext &context, const vector<const Expression *> &more, const vector<const Expression *> &outputs,
	          const Visitor &visit) const;
	void ScanGroups(ClientContext &context, const vector<idx_t> &groups, const vector<const Expression *> &more,
	                const vector<const Expression *> &outputs, const Visitor &visit) const;
	// The rows that Scan reads: those of the row groups whose bounds do not rule out `more`.
	idx_t ScannedRows(const vector<const Expression *> &more) const;
	// The least and greatest value of an integer column in those row groups.
	std::pair<int64_t, int64_t> ScannedRange(const vector<const Expression *> &more, column_t column) const;

	string relation;
	bool is_table = false;
	weak_ptr<LiveRows> table;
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

	// Set by Seal. Equal definitions and versions mean equal partners.
	string definition, version;
	bool has_nested_table = false;

private:
	weak_ptr<Snapshot> rows;
	shared_ptr<Snapshot> held_rows;
};

// Random. With it the versions of one process differ from those of all others.
uint64_t ProcessNonce();
// Equal only for the same visible rows of one relation, in the same places and with the same values in these columns.
string VersionOf(const Snapshot &rows, const std::set<column_t> &columns);

} // namespace lbx

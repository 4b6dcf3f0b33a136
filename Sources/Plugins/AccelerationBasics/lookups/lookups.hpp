// A column of a dimension as a function of the fact's key: lbx_lookup(key, …) finds the partner in the join index, and
// gives its value, or NULL. With it a join is an expression over the fact alone (join_tree.hpp), which the kernels
// evaluate once for each distinct key.
#pragma once
#include "dimension.hpp"

namespace lbx {

struct Lookup final : duckdb::FunctionData {
	// Without a column the value tells whether there is a partner, and is never NULL.
	Lookup(shared_ptr<const Dimension> dimension, duckdb::optional_idx column, bool numbers_key = false);
	unique_ptr<FunctionData> Copy() const override { return duckdb::make_uniq<Lookup>(*this); }
	bool Equals(const FunctionData &other) const override { return name == other.Cast<Lookup>().name; }

	// The arguments are the fact's keys. With a validity range they are the number of those, and the fact's time.
	Bound Call(vector<Bound> arguments) const;
	// Estimated.
	idx_t ValueCount() const;

	const shared_ptr<const Dimension> dimension;
	const duckdb::optional_idx column;
	// The value is the index's number for the keys, or NULL.
	const bool numbers_key;
	// Null if its values depend on the places of the rows, or cannot be followed. `lasting_name` is then empty.
	shared_ptr<const KeyHistory> history;
	// The same for all versions of the dimension.
	string lasting_name;

private:
	// Equal names mean equal values.
	string name;
};

// Reads a column at some places (dimension.hpp), one row group at a time. NO_PLACE gives NULL.
void FetchRows(const Snapshot &rows, column_t column, const uint32_t *places, idx_t count, Vector &result);

// Null for another expression.
const Lookup *LookupOf(const Expression &expression);
bool HasLookup(const Expression &expression);
bool LooksUpTable(const Expression &expression);
// Whether its value depends on a derived relation.
bool ReadsDerived(const Expression &expression);
// The first argument of a lookup.
const Expression &KeyOfLookup(const Expression &call);

// A signature that leaves out the versions which `LookupVersions` has.
string LastingSignature(const Expression &expression, const ExpressionSettings &settings);

// Expressions with equal lasting signatures have equal values in a row group, if this is equal for it.
class LookupVersions {
public:
	void Add(const Expression &expression);
	uint64_t Of(const lbx_row_group &group) const;

private:
	// By the lookup's name and the fact's column. Without a column any key may be looked up.
	std::map<string, std::pair<shared_ptr<const KeyHistory>, duckdb::optional_idx>> lookups;
};

// Makes the lookups of a template's expressions read their tables, and derived relations, as one statement sees them.
class LookupRebinder {
public:
	LookupRebinder(ClientContext &context, const ExpressionSettings &settings, DimensionTables &tables)
		: context(context), settings(settings), tables(tables) {}

	// False if a table is gone, or its join is no longer to-one.
	bool Rebind(Bound &expression);

private:
	shared_ptr<const Dimension> Rebound(const Dimension &planned);

	ClientContext &context;
	const ExpressionSettings &settings;
	DimensionTables &tables;
	std::map<string, shared_ptr<const Dimension>> dimensions;
};

} // namespace lbx

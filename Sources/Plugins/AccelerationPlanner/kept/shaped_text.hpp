// A statement's text with the places of its values, as SQLSyntax's TextShape has found them. That lexer need not agree
// with DuckDB's: a literal counts only once DuckDB's parser has made a constant of the same value at the same place.
#pragma once
#include "Plugins/DuckDBScan/engine.hpp"
#include "lbx_kept.h"

#include "duckdb/planner/expression/bound_parameter_data.hpp"

#include <string_view>

namespace lbx {

using ParameterValues = duckdb::case_insensitive_map_t<duckdb::BoundParameterData>;

class ShapedText {
public:
	struct Place {
		idx_t start, end, hole;
	};
	// A single value, or the items of a list. All texts of a shape have the same holes, but for a list's count.
	struct Hole {
		idx_t first, count;
		bool is_list;
		idx_t Last() const { return first + count - 1; }
	};

	ShapedText(string sql, const lbx_value_place *places, idx_t count);

	// False if one is missing.
	bool SetParameters(const ParameterValues &values);

	// These take the index of a place.
	std::string_view TextOf(idx_t place) const;
	bool IsParameter(idx_t place) const { return sql[places[place].start] == '$'; }
	string ParameterName(idx_t place) const { return string(TextOf(place).substr(1)); }
	// A literal as DuckDB's parser reads it.
	duckdb::Value ValueOf(idx_t place) const;
	// Whether one may take the place of the other. For literals the shape says so.
	bool HasSameKind(idx_t place, const ShapedText &other, idx_t other_place) const;
	bool HasSameValue(idx_t place, const ShapedText &other, idx_t other_place) const;

	// The number of values that begin before this byte.
	idx_t CountBefore(idx_t position) const;

	const string sql;
	vector<Place> places;
	vector<Hole> holes;

private:
	// By place.
	std::map<idx_t, duckdb::BoundParameterData> parameters;
};

} // namespace lbx

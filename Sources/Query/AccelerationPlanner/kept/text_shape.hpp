// A statement's text as its literals and the rest. This lexer need not agree with DuckDB's: a literal counts only once
// DuckDB's parser has made a constant of the same value at the same place (kept_binding.cpp).
#pragma once
#include "Query/DuckDBScan/engine.hpp"

#include <string_view>

namespace lbx {

class TextShape {
public:
	struct Literal {
		idx_t start, end;
	};

	explicit TextShape(string sql);

	std::string_view TextOf(idx_t literal) const;
	// As DuckDB's parser reads it.
	duckdb::Value ValueOf(idx_t literal) const;
	// The number of literals that begin before this byte.
	idx_t CountBefore(idx_t position) const;

	const string sql;
	// Equal for texts that differ only in literals, if those have equal types.
	string key;
	vector<Literal> literals;
};

} // namespace lbx

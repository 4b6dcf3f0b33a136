#pragma once
#include "expressions.hpp"

namespace lbx {

// error('…') with a constant text, as the binder puts it above each scalar subquery. DuckDB declares the function
// volatile only so that it is not folded: the same rows always reach it, or never do.
inline bool RaisesFixedError(const duckdb::Expression &expression) {
	if (FunctionName(expression) != "error") {
		return false;
	}
	auto &arguments = expression.Cast<duckdb::BoundFunctionExpression>().children;
	return arguments.size() == 1 && ConstantOf(*arguments[0]);
}

} // namespace lbx

#pragma once
#include "shapes.hpp"

namespace lbx {

// Nodes that expanding aliases, views and functions may add to one expression, and to a statement.
constexpr idx_t EXPRESSION_GROWTH_MAX = 100'000;
constexpr idx_t STATEMENT_GROWTH_MAX = 1'000'000;
// What a relation counts for: the optimizer spends far more on it than on a node of an expression.
constexpr idx_t RELATION_NODES = 200;

// Throws `TooComplex` for a query that grows beyond these. Inside a transaction of the context.
void RefuseExpansion(ClientContext &context, duckdb::QueryNode &node);
[[noreturn]] void FailExpansion();

inline void StopIfInterrupted(ClientContext &context) {
	if (context.IsInterrupted()) {
		throw duckdb::InterruptException();
	}
}

// Lets a timeout or a cancel reach the binder, at each call of the function.
void WatchBinding(duckdb::ScalarFunction &function);

} // namespace lbx

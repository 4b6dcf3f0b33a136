// Plans as the SQL of another engine. Only what is known to mean the same there is written: for anything else these functions throw `Unsaid`.
#pragma once
#include "../scans/conditions.hpp"
#include "Plugins/DuckDBScan/engine.hpp"

#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/operator/list.hpp"

namespace lbx::remote {

using namespace duckdb;

constexpr const char *FUNCTION_NAME = "lbx_remote";

struct Unsaid {};

inline void Require(bool condition) {
	if (!condition) {
		throw Unsaid();
	}
}

struct Query {
	string engine, dialect;
	// Its columns are called by their bindings.
	string sql;
	// Its rows are those of a join, and may be far more than its tables have.
	bool multiplies = false;
};

struct Table final : public TableFunctionData {
	Query query;
};

inline string Name(const ColumnBinding &binding) {
	return "c" + std::to_string(binding.table_index) + "_" + std::to_string(binding.column_index);
}

// expressions.cpp
class Writer {
public:
	Writer(ClientContext &context, const string &dialect)
		: context(context), is_trino(dialect == "trino"), is_postgres(dialect == "postgres"),
		  is_mysql(StringUtil::StartsWith(dialect, "mysql")),
		  reader(dialect == "mysql" ? scans::Reader::SQL_COLLATED : scans::Reader::SQL) {}

	string Text(const Expression &expression) const;
	// Of what is compared, grouped or sorted.
	string Key(const Expression &expression) const;
	string Comparison(const Expression &left, ExpressionType type, const Expression &right) const;

private:
	string Equated(const Expression &expression) const;
	string PostgresBucket(const BoundFunctionExpression &call) const;
	string TypeName(const LogicalType &type) const;
	string Constant(const Value &value) const;
	string Cast(const BoundCastExpression &cast) const;
	string Operator(const BoundOperatorExpression &op) const;
	string Call(const BoundFunctionExpression &call) const;
	string Aggregate(const BoundAggregateExpression &call) const;

	ClientContext &context;
	const bool is_trino, is_postgres, is_mysql;
	const scans::Reader reader;
};

// queries.cpp
Query Write(ClientContext &context, LogicalOperator &op);

} // namespace lbx::remote

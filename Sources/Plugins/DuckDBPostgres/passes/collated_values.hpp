// Which plans have collations at all, and which of their values are texts that a collation orders.
#pragma once

#include "../dialect.hpp"
#include "../functions/binding.hpp"
#include "../functions/numeric/open_type.hpp"
#include "../functions/text/collation_keys.hpp"
#include "Plugins/DuckDBScan/scan.hpp"
#include "collation_catalog.hpp"
#include "collations.hpp"

#include "duckdb/common/type_visitor.hpp"
#include "duckdb/function/lambda_functions.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"
#include "duckdb/planner/operator/list.hpp"

namespace lbx::collating {
using namespace duckdb;

// In the place of a collation's name, around an expression that is stored with a table.
constexpr const char *OF_TABLES = "tables";
// The same around a comparison that ignores collations, such as ~<~.
constexpr const char *OF_BYTES = "bytes";

// The name in COLLATE "default". It gives a statement the source's default, whatever that reads.
constexpr const char *OF_DATABASE = "default";

// What keys are made for. CHOICE is an order whose winner is read back.
enum class KeyUse { ORDER, CHOICE, EQUALITY };

inline const ScanBindData *ScanOf(LogicalOperator &op) {
	bool is_scan = op.type == LogicalOperatorType::LOGICAL_GET && op.Cast<LogicalGet>().function.name == "lbx_scan";
	return is_scan ? &op.Cast<LogicalGet>().bind_data->Cast<ScanBindData>() : nullptr;
}

// A call's lambda is not among its children. x < ANY (array) has one.
inline Bound *LambdaBodyOf(Expression &expression) {
	if (expression.GetExpressionClass() != ExpressionClass::BOUND_FUNCTION) {
		return nullptr;
	}
	auto &call = expression.Cast<BoundFunctionExpression>();
	bool has_lambda = call.function.HasBindLambdaCallback() && call.bind_info;
	auto body = has_lambda ? &call.bind_info->Cast<ListLambdaBindData>().lambda_expr : nullptr;
	return body && *body ? body : nullptr;
}

struct CollationSurvey {
	ClientContext &context;
	const CollationCatalog &database;
	bool has_default = database.CoversAll();
	bool has_others = false;
	bool requires_bytes = false;

	void Visit(LogicalOperator &op) {
		if (auto scan = ScanOf(op)) {
			has_default |= database.Has(scan->schema, scan->name);
			has_others |= !scan->entry->relation.snapshot &&
			              !CollationCatalog::OfTable(context, scan->schema, scan->name).IsEmpty();
		}
		for (auto &child : op.children) {
			Visit(*child);
		}
		LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *root) { Visit(*root); });
	}

	void Visit(Bound &root) {
		ExpressionIterator::EnumerateExpression(root, [&](Expression &part) {
			if (IsCallOf(part, COLLATE_MARKER)) {
				has_others = true;
				has_default |= !database.IsEmpty() &&
				               KnownText(context, *part.Cast<BoundFunctionExpression>().children[1]) == OF_DATABASE;
			}
			requires_bytes |= IsCallOf(part, BYTE_ORDER_MARKER);
			if (part.GetExpressionClass() == ExpressionClass::BOUND_SUBQUERY) {
				Visit(*part.Cast<BoundSubqueryExpression>().subquery.plan);
			} else if (auto body = LambdaBodyOf(part)) {
				Visit(*body);
			}
		});
	}
};

inline bool IsOrdering(ExpressionType type) {
	return type == ExpressionType::COMPARE_LESSTHAN || type == ExpressionType::COMPARE_LESSTHANOREQUALTO ||
	       type == ExpressionType::COMPARE_GREATERTHAN || type == ExpressionType::COMPARE_GREATERTHANOREQUALTO;
}

inline bool HoldsText(const LogicalType &type) {
	return TypeVisitor::Contains(type, [](const LogicalType &part) {
		return part.id() == LogicalTypeId::VARCHAR && (!part.HasAlias() || part.GetAlias() == "citext");
	});
}

inline bool IsTextArray(const LogicalType &type) {
	return type.id() == LogicalTypeId::LIST && !type.HasAlias() &&
	       ListType::GetChildType(type).id() == LogicalTypeId::VARCHAR && !ListType::GetChildType(type).HasAlias();
}

// Rows, and arrays of rows or of arrays.
inline bool IsNestedText(const LogicalType &type) {
	return type.IsNested() && !IsTextArray(type) && CountPlainTexts(type) > 0;
}

inline LogicalType KeyTypeOf(const LogicalType &type) {
	return type.id() == LogicalTypeId::LIST ? LogicalType::LIST(LogicalType::BLOB) : LogicalType(LogicalType::BLOB);
}

inline bool NameHasAny(const string &name, std::initializer_list<const char *> parts) {
	return std::any_of(parts.begin(), parts.end(), [&](auto part) { return StringUtil::Contains(name, part); });
}

inline bool IsPolicyFilter(const LogicalOperator &op) {
	auto is_marked = [](const Bound &condition) { return IsCallOf(*condition, "lbx_policy"); };
	return op.type == LogicalOperatorType::LOGICAL_FILTER &&
	       std::any_of(op.expressions.begin(), op.expressions.end(), is_marked);
}

[[noreturn]] inline void FailLostType(const Collation &collation, const string &subject) {
	Fail("LBX-0002", "0A000",
	     subject + " is not supported for the source's type " + collation.name.substr(1) +
	         ", which is held as text\nCast the column to text, if its text is what you mean.");
}

// Not a value of another type that the engine holds or compares as text, nor one under a collation of DuckDB's.
inline bool IsPlainText(const Expression &value) {
	auto &type = value.return_type;
	if (IsTextArray(type)) {
		return !IsCallOf(value, OPEN_KEY);
	}
	if (!IsPlainTextType(type) || IsCallOf(value, OPEN_KEY)) {
		return false;
	}
	if (value.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION) {
		return !StringUtil::StartsWith(value.Cast<BoundFunctionExpression>().function.name, "icu_collate");
	}
	return value.GetExpressionClass() != ExpressionClass::BOUND_CAST ||
	       value.Cast<BoundCastExpression>().child->return_type.id() != LogicalTypeId::ENUM;
}

} // namespace lbx::collating

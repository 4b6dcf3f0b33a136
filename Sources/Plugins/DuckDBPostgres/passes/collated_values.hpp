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
// Before a name: the value is a column of this collation, and has no clause. With no name it has the default of the
// database's own tables.
constexpr std::string_view OF_COLUMN = "column:";
// The order of bytes, with the letters of Unicode.
constexpr const char *UNICODE_BYTES = "libc:C.UTF-8";

// What keys are made for. CHOICE is an order whose winner is read back.
enum class KeyUse { ORDER, CHOICE, EQUALITY };

inline const ScanBindData *ScanOf(LogicalOperator &op) {
	bool is_scan = op.type == LogicalOperatorType::LOGICAL_GET && op.Cast<LogicalGet>().function.name == "lbx_scan";
	return is_scan ? &op.Cast<LogicalGet>().bind_data->Cast<ScanBindData>() : nullptr;
}

// A call of a routine whose statements the session runs. Its third argument is the array of the routine's arguments.
inline bool IsRoutineCall(ClientContext &context, const Expression &expression) {
	bool is_called = IsCallOf(expression, "lbx_called") || IsCallOf(expression, "lbx_called_stable") ||
	                 IsCallOf(expression, "lbx_called_rows");
	// Routine 0 reads the session's user and settings.
	return is_called && KnownText(context, *expression.Cast<BoundFunctionExpression>().children[1]) != "0";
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
	bool wants_report = false;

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
			wants_report |= IsCallOf(part, REPORT_MARKER);
			// It may return the source's texts.
			has_default |= !database.IsEmpty() && IsRoutineCall(context, part);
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

// Of a column of an own table that names none.
inline Collation OfOwnTables(const CollationCatalog &database) {
	return database.CoversAll() ? Collation() : Collation{Collation::TABLE, string(Collation::BY_BYTES)};
}

// Of the columns of a relation at these places.
inline vector<Collation> ColumnCollations(ClientContext &context, const CollationCatalog &database,
                                          const ScanBindData &scan, const vector<LogicalType> &types,
                                          const vector<ColumnIndex> &places) {
	bool is_source = database.Has(scan.schema, scan.name);
	bool is_system = scan.schema == "pg_catalog" || scan.schema == "information_schema" || scan.schema == "leibrix";
	auto catalog = is_source ? database : CollationCatalog::OfTable(context, scan.schema, scan.name);
	Collation base;
	if (!is_source) {
		base = is_system ? Collation{Collation::TABLE, string(Collation::BY_BYTES)} : OfOwnTables(database);
	}
	vector<Collation> columns;
	for (auto &column : places) {
		columns.push_back(base);
		if (column.IsVirtualColumn()) {
			continue;
		}
		auto own = catalog.Of(scan.schema, scan.name, scan.entry->relation.columns->names[column.GetPrimaryIndex()]);
		auto &type = types[column.GetPrimaryIndex()];
		// The collations of a composite's fields are not known here.
		if (own.name.rfind("!!", 0) == 0) {
			own.name = TypeVisitor::Contains(type, LogicalTypeId::STRUCT) ? "?C" : own.name.substr(1);
		}
		if (!own.IsLostType() || IsTextArray(type) || (type.id() == LogicalTypeId::VARCHAR && !type.HasAlias())) {
			columns.back().Merge(own);
		}
	}
	return columns;
}

[[noreturn]] inline void FailLostType(const Collation &collation, const string &subject) {
	Fail("LBX-0002", "0A000",
	     subject + " is not supported for the source's type " + collation.name.substr(1) +
	         ", which is held as text\nCast the column to text, if its text is what you mean.");
}

struct KeyLimits {
	bool is_in_policy;
	bool requires_bytes;
};

// Whether bytes do not decide such a comparison. Fails where nothing here may decide it.
inline bool NeedsKeys(const Collation &collation, KeyUse use, KeyLimits limits) {
	if (collation.name.empty() || (use == KeyUse::EQUALITY && !collation.IsNondeterministic())) {
		return false;
	}
	if (collation.IsLostType()) {
		FailLostType(collation, "an order");
	}
	if (limits.is_in_policy && collation.IsUnverified()) {
		Fail("LBX-7002", "42501",
		     "a row policy depends on a collation that does not order text as the source's does\n"
		     "The log event collation.differs has the cure.");
	}
	if (collation.IsUnverified()) {
		Fail("LBX-0002", "0A000",
		     "text cannot be compared by the source's collation, which this server cannot reproduce\n"
		     "The log event collation.differs has the cure. COLLATE \"C\" orders text by its bytes.");
	}
	if (collation.Locale() == Collation::BY_BYTES || collation.Locale() == UNICODE_BYTES) {
		return false;
	}
	if (limits.requires_bytes) {
		Fail(failures::INVALID_OPTION, "42P21",
		     string("text is ") + (use == KeyUse::EQUALITY ? "compared" : "ordered") + " by the collation " +
		         collation.Locale() + "\nWrite COLLATE \"C\" to order it by its bytes.");
	}
	return true;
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

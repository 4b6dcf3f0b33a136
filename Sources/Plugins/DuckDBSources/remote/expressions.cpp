// What an engine may compare, and which constants it may get, is decided in scans/conditions.cpp. Left out here,
// because engines differ in them: division, casts that round or need a time zone, and changes of case.
#include "Plugins/DuckDBPostgres/functions/numeric/open_type.hpp"
#include "remote.hpp"

#include "duckdb/execution/expression_executor.hpp"

namespace lbx::remote {

static bool IsExact(const LogicalType &type) {
	return type.id() == LogicalTypeId::DECIMAL || (type.IsIntegral() && type.IsSigned());
}

static int Scale(const LogicalType &type) {
	return type.id() == LogicalTypeId::DECIMAL ? DecimalType::GetScale(type) : 0;
}

static bool IsCivil(const LogicalType &type) {
	return type == LogicalType::DATE || type == LogicalType::TIMESTAMP;
}

string Writer::Key(const Expression &expression) const {
	auto &type = expression.return_type;
	Require(scans::ComparesAlike(reader, ExpressionType::COMPARE_LESSTHAN, type));
	bool is_text = type.id() == LogicalTypeId::VARCHAR;
	if (is_text && is_postgres) {
		return "(" + Text(expression) + " COLLATE \"C\")";
	}
	return is_text && is_mysql ? "CAST(CONVERT(" + Text(expression) + " USING utf8mb4) AS BINARY)" : Text(expression);
}

// PostgreSQL's deterministic collations agree on what is equal, and an index serves only its column's own.
string Writer::Equated(const Expression &expression) const {
	auto key = Key(expression);
	bool is_leaf = expression.type == ExpressionType::BOUND_COLUMN_REF || expression.IsFoldable();
	return is_postgres && is_leaf ? Text(expression) : key;
}

string Writer::TypeName(const LogicalType &type) const {
	if (is_postgres && (type == LogicalType::DOUBLE || type == LogicalType::TINYINT)) {
		return type == LogicalType::DOUBLE ? "DOUBLE PRECISION" : "SMALLINT";
	}
	return type == LogicalType::HUGEINT ? "DECIMAL(38, 0)" : type.ToString();
}

// Zones other than UTC are left out: the server may have other rules for them.
string Writer::PostgresBucket(const BoundFunctionExpression &call) const {
	static const case_insensitive_set_t units = {"'year'", "'quarter'", "'month'", "'week'",
	                                             "'day'",  "'hour'",    "'minute'"};
	auto &name = call.function.name;
	auto time = Text(*call.children.back());
	auto unit = call.children.size() == 2 ? Text(*call.children[0]) : "";
	if (name == "lbx_whole_field" && units.count(unit)) {
		return "CAST(date_part(" + unit + ", " + time + ") AS BIGINT)";
	}
	if (name == "date_trunc" && units.count(unit) && IsCivil(call.children[1]->return_type)) {
		return "date_trunc(" + unit + ", CAST(" + time + " AS TIMESTAMP))";
	}
	Value zone;
	Require(context.TryGetCurrentSetting("TimeZone", zone) && zone.ToString() == "UTC");
	if (name == "lbx_local_time" || name == "lbx_instant") {
		return "timezone('UTC', " + time + ")";
	}
	Require(name == "date_trunc" && units.count(unit) && call.return_type == LogicalType::TIMESTAMP_TZ);
	return "timezone('UTC', date_trunc(" + unit + ", timezone('UTC', " + time + ")))";
}

string Writer::Comparison(const Expression &left, ExpressionType type, const Expression &right) const {
	Require(type >= ExpressionType::COMPARE_EQUAL && type <= ExpressionType::COMPARE_GREATERTHANOREQUALTO);
	if (type == ExpressionType::COMPARE_EQUAL) {
		return "(" + Equated(left) + " = " + Equated(right) + ")";
	}
	return "(" + Key(left) + " " + ExpressionTypeToOperator(type) + " " + Key(right) + ")";
}

string Writer::Constant(const Value &value) const {
	auto &type = value.type();
	auto text = value.ToString();
	if (value.IsNull() || type == LogicalType::BOOLEAN) {
		return text;
	}
	if (IsExact(type) && is_postgres) {
		return "CAST(" + text + " AS " + TypeName(type) + ")";
	}
	if (IsExact(type)) {
		return is_trino ? (type.IsIntegral() && type != LogicalType::HUGEINT ? type.ToString() : "DECIMAL") + " '" + text + "'" : "(" + text + ")";
	}
	if (type == LogicalType::DOUBLE && Value::IsFinite(value.GetValue<double>())) {
		return "CAST('" + text + "' AS " + TypeName(type) + ")";
	}
	// Here a text need only arrive unchanged. `Key` asks whether it may be compared.
	Require(scans::ComparesAlike(scans::Reader::SQL, ExpressionType::COMPARE_EQUAL, type, &value));
	if (type.id() == LogicalTypeId::VARCHAR) {
		return value.ToSQLString();
	}
	if (type == LogicalType::DATE) {
		return "DATE '" + text + "'";
	}
	text = Timestamp::ToString(value.GetValueUnsafe<timestamp_t>());
	if (is_postgres) {
		return IsCivil(type) ? "TIMESTAMP '" + text + "'" : "TIMESTAMPTZ '" + text + "+00'";
	}
	return is_trino ? "TIMESTAMP '" + text + (IsCivil(type) ? "'" : " UTC'")
	                : "CAST('" + text + (!is_mysql ? "' AS DATETIME)" : "' AS DATETIME(6))");
}

string Writer::Cast(const BoundCastExpression &cast) const {
	const auto &from = cast.child->return_type, &to = cast.return_type;
	auto text = Text(*cast.child);
	if (IsCivil(from) && IsCivil(to)) {
		return "CAST(" + text +
		       (to == LogicalType::DATE   ? " AS DATE)"
		        : is_trino || is_postgres ? " AS TIMESTAMP(6))"
		                                  : " AS DATETIME)");
	}
	Require(!cast.try_cast && IsExact(from));
	if (to != LogicalType::DOUBLE) {
		uint8_t from_digits, to_digits, scale;
		Require(IsExact(to) && Scale(to) >= Scale(from) && from.GetDecimalProperties(from_digits, scale) && to.GetDecimalProperties(to_digits, scale));
		// The others widen by themselves, and give NULL or their largest value where Trino fails.
		if (!is_trino && !is_postgres) {
			Require(to_digits - Scale(to) >= from_digits - Scale(from));
			if (to.IsIntegral() && to != LogicalType::HUGEINT) {
				return text;
			}
		}
	}
	return "CAST(" + text + " AS " + TypeName(to) + ")";
}

string Writer::Operator(const BoundOperatorExpression &op) const {
	vector<string> parts;
	for (auto &child : op.children) {
		parts.push_back(Text(*child));
	}
	switch (op.type) {
	case ExpressionType::OPERATOR_NOT:
		return "(NOT " + parts[0] + ")";
	case ExpressionType::OPERATOR_IS_NULL:
		return "(" + parts[0] + " IS NULL)";
	case ExpressionType::OPERATOR_IS_NOT_NULL:
		return "(" + parts[0] + " IS NOT NULL)";
	case ExpressionType::OPERATOR_COALESCE:
		return "coalesce(" + StringUtil::Join(parts, ", ") + ", NULL)";
	case ExpressionType::COMPARE_IN:
	case ExpressionType::COMPARE_NOT_IN:
		parts.erase(parts.begin());
		return "(" + Equated(*op.children[0]) + (op.type == ExpressionType::COMPARE_IN ? " IN (" : " NOT IN (") +
		       StringUtil::Join(parts, ", ") + "))";
	default:
		throw Unsaid();
	}
}

string Writer::Call(const BoundFunctionExpression &call) const {
	auto &name = call.function.name;
	Require(call.children.size() == 1 || call.children.size() == 2);
	auto &first = *call.children.front(), &last = *call.children.back();
	if (name == "+" || name == "-" || name == "*") {
		// Beyond six places some engines round a result that has no room in 38 digits.
		Require(first.return_type.IsNumeric() && (IsExact(call.return_type) ? Scale(call.return_type) <= 6 : call.return_type == LogicalType::DOUBLE));
		return "(" + (&first == &last ? "" : Text(first)) + " " + name + " " + Text(last) + ")";
	}
	if ((name == "~~" || name == "!~~") && last.IsFoldable()) {
		Require(!is_mysql); // In a binary string, _ is a byte.
		return "(" + Key(first) + (name == "~~" ? " LIKE " : " NOT LIKE ") + Key(last) + ")";
	}
	if (is_postgres) {
		return PostgresBucket(call);
	}
	Require(IsCivil(last.return_type));
	for (string unit : {"year", "quarter", "month", "day"}) {
		if (name == unit || ((name == "date_part" || name == "lbx_whole_field") &&
		                     StringUtil::CIEquals(Text(first), "'" + unit + "'"))) {
			return unit + "(" + Text(last) + ")";
		}
	}
	for (string unit : {"'year'", "'quarter'", "'month'", "'week'", "'day'", "'hour'", "'minute'"}) {
		if (name == "date_trunc" && StringUtil::CIEquals(Text(first), unit)) {
			return "date_trunc(" + unit + ", CAST(" + Text(last) + (is_trino ? " AS TIMESTAMP(6)))" : " AS DATETIME))");
		}
	}
	throw Unsaid();
}

string Writer::Aggregate(const BoundAggregateExpression &call) const {
	auto name = call.function.name == "count_star" ? "count" : call.function.name;
	Require(call.children.size() <= 1 && !call.order_bys);
	bool is_extreme = name == "min" || name == "max";
	auto value = call.children.empty() ? "1" : is_extreme || call.IsDistinct() ? Key(*call.children[0]) : Text(*call.children[0]);
	if (call.filter) {
		value = "CASE WHEN " + Text(*call.filter) + " THEN " + value + " END";
	}
	string open = call.IsDistinct() ? "(DISTINCT " : "(";
	if (is_extreme || name == "count") {
		return name + open + value + ")";
	}
	Require(name == "sum" || name == "avg");
	auto &type = call.children[0]->return_type;
	if (is_postgres && IsOpen(type)) {
		return name + open + value + ")";
	}
	Require((IsExact(type) || type == LogicalType::DOUBLE) && !IsOpen(call.return_type));
	// Their sums of integers have 64 bits, and their averages of decimals are rounded.
	auto sum = "sum" + open + (type.IsIntegral() ? "CAST(" + value + " AS DECIMAL(38, 0))" : value) + ")";
	return name == "sum" ? sum
	                     : "(CAST(" + sum + " AS " + TypeName(LogicalType::DOUBLE) + ") / count" + open + value + "))";
}

string Writer::Text(const Expression &expression) const {
	if (Value value; expression.IsFoldable()) {
		Require(ExpressionExecutor::TryEvaluateScalar(context, expression, value));
		return Constant(value);
	}
	switch (expression.GetExpressionClass()) {
	case ExpressionClass::BOUND_COLUMN_REF:
		return Name(expression.Cast<BoundColumnRefExpression>().binding);
	case ExpressionClass::BOUND_COMPARISON: {
		auto &comparison = expression.Cast<BoundComparisonExpression>();
		return Comparison(*comparison.left, comparison.type, *comparison.right);
	}
	case ExpressionClass::BOUND_BETWEEN: {
		auto &between = const_cast<Expression &>(expression).Cast<BoundBetweenExpression>();
		return "(" + Comparison(*between.input, between.LowerComparisonType(), *between.lower) + " AND " +
		       Comparison(*between.input, between.UpperComparisonType(), *between.upper) + ")";
	}
	case ExpressionClass::BOUND_CONJUNCTION: {
		auto &parts = expression.Cast<BoundConjunctionExpression>().children;
		return "(" + StringUtil::Join(parts, parts.size(), " " + ExpressionTypeToOperator(expression.type) + " ", [&](auto &part) { return Text(*part); }) + ")";
	}
	case ExpressionClass::BOUND_CASE: {
		auto &choice = expression.Cast<BoundCaseExpression>();
		string text = "(CASE";
		for (auto &check : choice.case_checks) {
			text += " WHEN " + Text(*check.when_expr) + " THEN " + Text(*check.then_expr);
		}
		return text + " ELSE " + Text(*choice.else_expr) + " END)";
	}
	case ExpressionClass::BOUND_CAST:
		return Cast(expression.Cast<BoundCastExpression>());
	case ExpressionClass::BOUND_OPERATOR:
		return Operator(expression.Cast<BoundOperatorExpression>());
	case ExpressionClass::BOUND_FUNCTION:
		return Call(expression.Cast<BoundFunctionExpression>());
	case ExpressionClass::BOUND_AGGREGATE:
		return Aggregate(expression.Cast<BoundAggregateExpression>());
	default:
		throw Unsaid();
	}
}

} // namespace lbx::remote

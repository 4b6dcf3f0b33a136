// The list of what a source may compare. A reader gets comparisons of a whole column with constants, joined by AND and
// OR. A delegated query also joins, groups and sorts by it. Everything else stays here. The reasons for what is
// missing:
//
//   floats       a file's bounds leave NaN out, and MySQL compares a FLOAT as a double
//   decimals     lakes round their bounds, and the Iceberg reader truncates them wrongly
//   text         a database has collations, but under each a text is equal to itself
//   early times  writers round them inwards, and the Iceberg reader puts them into the next month or day
//   NULL         a file need not count them, and the MySQL reader makes one of 0000-00-00
#include "conditions.hpp"

#include "Plugins/AccelerationBasics/plan/expressions.hpp"

namespace lbx::scans {

namespace {

using Comparison = ExpressionType;

constexpr int64_t FIRST_DAY_OF_YEAR_1 = -719'162, FIRST_DAY_OF_YEAR_10000 = 2'932'897;
constexpr int64_t MILLISECONDS_PER_DAY = 86'400'000;

bool IsLake(Reader reader) {
	return reader == Reader::LAKE || reader == Reader::ICEBERG;
}

bool IsSignedInteger(const LogicalType &type) {
	return type.IsIntegral() && type.IsSigned() && type != LogicalType::HUGEINT;
}

bool IsTimestamp(const LogicalType &type) {
	return type == LogicalType::TIMESTAMP || type == LogicalType::TIMESTAMP_TZ || type == LogicalType::TIMESTAMP_NS;
}

// No server reads one of these as an escape. A reader's server need not have more than ASCII.
bool IsPlainText(Reader reader, const string &text) {
	return std::all_of(text.begin(), text.end(),
	                   [&](char c) { return c != '\\' && (reader == Reader::SQL ? c != '\0' : c >= ' ' && c <= '~'); });
}

bool IsListedTime(Reader reader, const Value &time) {
	bool is_date = time.type() == LogicalType::DATE;
	int64_t ticks = is_date ? time.GetValueUnsafe<int32_t>() : time.GetValueUnsafe<int64_t>();
	bool begins_in_1970 = reader == Reader::ICEBERG || (reader == Reader::LAKE && !is_date);
	if ((ticks <= 0 && begins_in_1970) || (!is_date && !Timestamp::IsFinite(timestamp_t(ticks)))) {
		return false;
	}
	auto day = is_date ? ticks : ticks / TicksPerDay(time.type());
	return day > FIRST_DAY_OF_YEAR_1 && day < FIRST_DAY_OF_YEAR_10000;
}

Bound Compared(const Expression &column, Comparison comparison, Value constant) {
	return make_uniq<BoundComparisonExpression>(comparison, column.Copy(),
	                                            make_uniq<BoundConstantExpression>(std::move(constant)));
}

// A null part passes all rows.
Bound Joined(Comparison conjunction, vector<Bound> parts) {
	auto joined = make_uniq<BoundConjunctionExpression>(conjunction);
	for (auto &part : parts) {
		if (part) {
			joined->children.push_back(std::move(part));
		} else if (conjunction == Comparison::CONJUNCTION_OR) {
			return nullptr;
		}
	}
	if (joined->children.size() > 1) {
		return std::move(joined);
	}
	return joined->children.empty() ? nullptr : std::move(joined->children[0]);
}

// Writers cut a file's bounds to milliseconds, so a range must begin with a whole one.
Bound InWholeMilliseconds(const Expression &column, Comparison comparison, const Value &time) {
	if (comparison == Comparison::COMPARE_LESSTHAN || comparison == Comparison::COMPARE_LESSTHANOREQUALTO) {
		return Compared(column, comparison, time);
	}
	auto ticks = time.GetValueUnsafe<int64_t>();
	auto start = Value::BIGINT(ticks - ticks % (TicksPerDay(time.type()) / MILLISECONDS_PER_DAY));
	start.Reinterpret(time.type());
	bool is_equality = comparison == Comparison::COMPARE_EQUAL;
	return Joined(Comparison::CONJUNCTION_AND,
	              Arguments(Compared(column, Comparison::COMPARE_GREATERTHANOREQUALTO, start),
	                        is_equality ? Compared(column, Comparison::COMPARE_LESSTHANOREQUALTO, time) : nullptr));
}

Bound ComparisonForSource(Reader reader, const Expression &left, Comparison comparison, const Expression &right) {
	if (comparison < Comparison::COMPARE_EQUAL || comparison > Comparison::COMPARE_GREATERTHANOREQUALTO) {
		return nullptr;
	}
	if (ConstantOf(left) && ColumnOf(right)) {
		return ComparisonForSource(reader, right, FlipComparisonExpression(comparison), left);
	}
	auto constant = ConstantOf(right);
	if (!ColumnOf(left) || !constant || constant->type() != left.return_type || constant->IsNull() ||
	    !ComparesAlike(reader, comparison, left.return_type, &*constant)) {
		return nullptr;
	}
	return IsLake(reader) && IsTimestamp(left.return_type) ? InWholeMilliseconds(left, comparison, *constant)
	                                                       : Compared(left, comparison, *constant);
}

Bound ListForSource(Reader reader, const BoundOperatorExpression &list) {
	for (idx_t place = 1; place < list.children.size(); place++) {
		auto item = ComparisonForSource(reader, *list.children[0], Comparison::COMPARE_EQUAL, *list.children[place]);
		if (!item || item->type != Comparison::COMPARE_EQUAL) {
			return nullptr;
		}
	}
	return list.Copy();
}

} // namespace

bool ComparesAlike(Reader reader, Comparison comparison, const LogicalType &type, const Value *constant) {
	bool is_equality = comparison == Comparison::COMPARE_EQUAL;
	bool is_delegated = reader == Reader::SQL || reader == Reader::SQL_COLLATED;
	if (reader == Reader::OTHER || type.HasAlias() || (IsLake(reader) && comparison == Comparison::COMPARE_NOTEQUAL)) {
		return false;
	}
	if (type == LogicalType::DATE || IsTimestamp(type)) {
		if (is_delegated && type == LogicalType::TIMESTAMP_NS) {
			return false;
		}
		return constant ? IsListedTime(reader, *constant)
		                : is_delegated || (reader == Reader::LAKE && type == LogicalType::DATE);
	}
	// A reader would write such a value in its own way.
	if (!constant && !is_delegated) {
		return IsSignedInteger(type);
	}
	switch (type.id()) {
	case LogicalTypeId::BOOLEAN:
		return is_delegated || (is_equality && reader != Reader::MYSQL);
	case LogicalTypeId::DECIMAL:
		return !IsLake(reader);
	case LogicalTypeId::HUGEINT:
		return is_delegated || reader == Reader::MYSQL;
	case LogicalTypeId::VARCHAR:
		if (is_delegated ? reader != Reader::SQL || !StringType::GetCollation(type).empty()
		                 : !is_equality && !IsLake(reader)) {
			return false;
		}
		return !constant || IsPlainText(reader, StringValue::Get(*constant));
	case LogicalTypeId::ENUM:
	case LogicalTypeId::UUID:
		return is_equality && reader == Reader::POSTGRES && IsPlainText(reader, constant->ToString());
	default:
		return IsSignedInteger(type) || (type.IsIntegral() && reader == Reader::MYSQL);
	}
}

Bound ConditionForSource(Reader reader, const Expression &condition) {
	switch (condition.GetExpressionClass()) {
	case ExpressionClass::BOUND_COLUMN_REF:
		return ComparisonForSource(reader, condition, Comparison::COMPARE_EQUAL,
		                           BoundConstantExpression(Value::BOOLEAN(true)));
	case ExpressionClass::BOUND_COMPARISON: {
		auto &comparison = condition.Cast<BoundComparisonExpression>();
		return ComparisonForSource(reader, *comparison.left, comparison.type, *comparison.right);
	}
	case ExpressionClass::BOUND_BETWEEN: {
		auto &range = const_cast<Expression &>(condition).Cast<BoundBetweenExpression>();
		return Joined(Comparison::CONJUNCTION_AND,
		              Arguments(ComparisonForSource(reader, *range.input, range.LowerComparisonType(), *range.lower),
		                        ComparisonForSource(reader, *range.input, range.UpperComparisonType(), *range.upper)));
	}
	case ExpressionClass::BOUND_CONJUNCTION: {
		vector<Bound> parts;
		for (auto &part : condition.Cast<BoundConjunctionExpression>().children) {
			parts.push_back(ConditionForSource(reader, *part));
		}
		return Joined(condition.type, std::move(parts));
	}
	default:
		bool is_list = condition.type == Comparison::COMPARE_IN;
		return is_list ? ListForSource(reader, condition.Cast<BoundOperatorExpression>()) : nullptr;
	}
}

} // namespace lbx::scans

#include "digest.hpp"
#include "fixed_errors.hpp"
#include "slot_values.hpp"
#include "Plugins/DuckDBScan/char_type.hpp"

#include "duckdb/common/serializer/binary_serializer.hpp"
#include "duckdb/common/serializer/memory_stream.hpp"
#include "duckdb/common/type_visitor.hpp"
#include "duckdb/function/lambda_functions.hpp"

#include <openssl/sha.h>

namespace lbx {
using namespace duckdb;

namespace {

string Serialized(const std::function<void(Serializer &)> &write) {
	MemoryStream stream(Allocator::DefaultAllocator());
	BinarySerializer writer(stream);
	writer.Begin();
	write(writer);
	writer.End();
	return string(const_char_ptr_cast(stream.GetData()), stream.GetPosition());
}

// A cast reads these words from the clock.
bool NamesMoment(const Value &value) {
	if (value.IsNull() || value.type().id() != LogicalTypeId::VARCHAR) {
		return false;
	}
	auto text = StringUtil::Lower(StringValue::Get(value));
	return StringUtil::Contains(text, "now") || StringUtil::Contains(text, "today") ||
	       StringUtil::Contains(text, "tomorrow") || StringUtil::Contains(text, "yesterday");
}

// Ranges of instants are texts to DuckDB, and are read and shown in the session's zone too.
bool DependsOnZone(const LogicalType &type) {
	return HasZone(type) || (type.HasAlias() && StringUtil::Contains(type.GetAlias(), "tstz"));
}

// to_char takes a date for midnight in the session's zone, which only some templates show.
bool ShowsZoneOfDate(const BoundFunctionExpression &call) {
	auto &arguments = call.children;
	return call.function.name == "to_char" && arguments.size() == 2 &&
	       arguments[0]->return_type.id() == LogicalTypeId::DATE &&
	       TemplateMicros(ConstantText(*arguments[1])) != Interval::MICROS_PER_DAY;
}

// The one walk that says what makes expressions equal. A format only encodes the parts. Returns false if the value
// depends on more than was written.
template <class Format>
bool Write(const Expression &expression, Format &out, bool is_in_lambda = false) {
	bool is_complete = true;
	out.Open(expression);
	switch (expression.GetExpressionClass()) {
	case ExpressionClass::BOUND_COLUMN_REF:
		out.Column(*ColumnOf(expression));
		break;
	case ExpressionClass::BOUND_REF:
		out.Flag(std::to_string(expression.Cast<BoundReferenceExpression>().index));
		is_complete = is_in_lambda;
		break;
	case ExpressionClass::BOUND_CONSTANT:
		out.Constant(*ConstantOf(expression));
		break;
	case ExpressionClass::BOUND_FUNCTION: {
		auto &call = expression.Cast<BoundFunctionExpression>();
		is_complete = out.Call(call);
		if (auto body = LambdaOf(call)) {
			auto &lambda = call.bind_info->Cast<ListLambdaBindData>();
			out.Flag(std::to_string(lambda.has_index + 2 * lambda.has_initial));
			is_complete &= Write(*body, out, true);
		}
		break;
	}
	case ExpressionClass::BOUND_CAST:
		out.Flag(expression.Cast<BoundCastExpression>().try_cast ? "try" : "");
		is_complete = out.Cast(expression.Cast<BoundCastExpression>());
		break;
	case ExpressionClass::BOUND_BETWEEN:
		out.Flag(expression.Cast<BoundBetweenExpression>().lower_inclusive ? "[" : "]");
		out.Flag(expression.Cast<BoundBetweenExpression>().upper_inclusive ? "]" : "[");
		break;
	case ExpressionClass::BOUND_CASE:
	case ExpressionClass::BOUND_COMPARISON:
	case ExpressionClass::BOUND_CONJUNCTION:
	case ExpressionClass::BOUND_OPERATOR:
		break;
	default:
		is_complete = out.OverRows(expression);
	}
	ExpressionIterator::EnumerateChildren(
		expression, [&](const Expression &child) { is_complete &= Write(child, out, is_in_lambda); });
	out.Flag(")");
	return is_complete;
}

// Rollups and indexes on disk are found by this text, so it must stay as it is.
struct SignatureFormat {
	string text;
	bool uses_dialect = false, uses_zone = false;

	// Texts have their length in front, so ('ab', 'c') differs from ('a', 'bc'). Only ASCII is written, since Swift
	// takes some different Unicode strings for equal.
	void Word(const string &word) {
		text += std::to_string(word.size()) + ":";
		for (unsigned char byte : word) {
			if (byte == 0 || byte == '%' || byte > 127) {
				text += "%" + std::to_string(byte) + ";";
			} else {
				text += char(byte);
			}
		}
	}
	void Flag(const string &flag) { text += flag; }
	void Open(const Expression &expression) {
		text += "(" + std::to_string(int(expression.GetExpressionType())) + " ";
		Word(expression.return_type.ToString());
		uses_zone |= TypeVisitor::Contains(expression.return_type, DependsOnZone);
	}
	void Column(const BoundColumnRefExpression &column) { Word(column.GetAlias()); }
	void Constant(const Value &value) {
		// DuckDB sets up all its casts for each value that it writes, and a join may send a thousand keys.
		auto type = value.type().id();
		bool is_key = (type == LogicalTypeId::INTEGER || type == LogicalTypeId::BIGINT) && !value.IsNull();
		Word(is_key ? std::to_string(value.GetValue<int64_t>()) : value.ToSQLString());
	}
	bool Call(const BoundFunctionExpression &call) {
		auto &function = call.function;
		Word(function.schema_name == "pg_catalog" ? "pg_catalog." + function.name : function.name);
		uses_dialect = true;
		uses_zone |= ShowsZoneOfDate(call);
		return function.original_arguments.empty() && function.GetStability() == FunctionStability::CONSISTENT;
	}
	bool Cast(const BoundCastExpression &) { return uses_dialect = true; }
	// A slot has a value only while templates are made, and while they run. The name keeps equal values apart.
	bool OverRows(const Expression &expression) {
		auto slot = SlotOf(expression);
		if (!slot || slot->parameter_data->GetValue().IsNull()) {
			return false;
		}
		Word(slot->identifier);
		Constant(slot->parameter_data->GetValue());
		return true;
	}
};

// For expressions before the dialect's passes, whose columns are those of a plan.
struct DigestFormat {
	DigestWriter &out;
	const DigestWriter::ColumnDigests &columns;

	void Flag(const string &flag) { out.Add(flag); }
	void Open(const Expression &expression) {
		out.Add(uint64_t(expression.GetExpressionType()));
		if (!ColumnOf(expression)) {
			out.Add(expression.return_type);
		}
	}
	void Column(const BoundColumnRefExpression &column) { out.Add(columns(column.binding)); }
	void Constant(const Value &value) { out.Add(value); }
	bool Call(const BoundFunctionExpression &call) {
		return Function(call.function, LambdaOf(call) ? nullptr : call.bind_info.get()) &&
		       (call.function.GetStability() == FunctionStability::CONSISTENT || RaisesFixedError(call));
	}
	bool Cast(const BoundCastExpression &cast) {
		// The dialect tells a cast that was written from one that the binder has added (Uncast).
		out.Add(uint64_t(cast.GetQueryLocation() == cast.child->GetQueryLocation()));
		auto text = ConstantOf(*cast.child);
		return cast.return_type.id() == LogicalTypeId::VARCHAR || !text || !NamesMoment(*text);
	}
	bool OverRows(const Expression &expression) {
		if (expression.GetExpressionClass() == ExpressionClass::BOUND_WINDOW) {
			return Window(expression.Cast<BoundWindowExpression>());
		}
		if (expression.GetExpressionClass() != ExpressionClass::BOUND_AGGREGATE) {
			return expression.GetExpressionClass() == ExpressionClass::BOUND_UNNEST;
		}
		auto &call = expression.Cast<BoundAggregateExpression>();
		out.Add(uint64_t(call.children.size())).Add(uint64_t(call.IsDistinct())).Add(uint64_t(!call.filter));
		call.order_bys ? out.Add(call.order_bys->orders, columns) : out.Add(uint64_t(0));
		return Function(call.function, call.bind_info.get());
	}

	// Some functions move a constant argument into their bind data, which they can then write.
	template <class FUNCTION>
	bool Function(const FUNCTION &function, FunctionData *data) {
		out.Add(function.schema_name).Add(function.name).Add(uint64_t(function.original_arguments.size()));
		try {
			if (function.serialize && data) {
				out.Add(Serialized([&](Serializer &writer) { function.serialize(writer, data, function); }));
				return true;
			}
		} catch (const NotImplementedException &) {
			// The dialect's functions refuse it. Their bind data follows from their arguments and the settings.
		}
		return function.original_arguments.empty();
	}

	bool Window(const BoundWindowExpression &call) {
		// The children follow as one list, so this says where each part ends.
		for (uint64_t number : {call.partitions.size(), call.children.size(), size_t(call.start), size_t(call.end),
		                        size_t(call.exclude_clause), size_t(call.ignore_nulls), size_t(call.distinct),
		                        size_t(!call.filter_expr), size_t(!call.start_expr), size_t(!call.end_expr),
		                        size_t(!call.offset_expr), size_t(!call.default_expr)}) {
			out.Add(number);
		}
		out.Add(call.orders, columns).Add(call.arg_orders, columns);
		// Without an order only an aggregate of whole partitions is determined.
		bool is_determined = !call.orders.empty() || (call.aggregate && call.end != WindowBoundary::CURRENT_ROW_ROWS &&
		                                              !call.start_expr && !call.end_expr);
		return is_determined && (!call.aggregate || Function(*call.aggregate, call.bind_info.get()));
	}
};

void AddDirections(DigestWriter &out, const vector<BoundOrderByNode> &orders) {
	out.Add(uint64_t(orders.size()));
	for (auto &order : orders) {
		out.Add(uint64_t(order.type)).Add(uint64_t(order.null_order));
	}
}

void AddJoinOptions(DigestWriter &out, LogicalOperator &op) {
	out.Add(uint64_t(JoinTypeOf(op)));
	if (op.type == LogicalOperatorType::LOGICAL_CROSS_PRODUCT || op.type == LogicalOperatorType::LOGICAL_ANY_JOIN) {
		return;
	}
	auto &join = op.Cast<LogicalComparisonJoin>();
	out.Add(uint64_t(join.conditions.size())).Add(uint64_t(!join.predicate)).Add(uint64_t(join.delim_flipped));
	for (auto &condition : join.conditions) {
		out.Add(uint64_t(condition.comparison));
	}
	if (op.type == LogicalOperatorType::LOGICAL_DEPENDENT_JOIN) {
		auto &subquery = op.Cast<LogicalDependentJoin>();
		out.Add(uint64_t(subquery.subquery_type)).Add(uint64_t(subquery.arbitrary_expressions.size()));
		out.Add(subquery.subquery_type == SubqueryType::ANY ? uint64_t(subquery.comparison_type) : 0);
	}
}

void AddGroupingOptions(DigestWriter &out, const LogicalAggregate &aggregate) {
	out.Add(uint64_t(aggregate.groups.size())).Add(uint64_t(aggregate.grouping_sets.size()));
	auto add = [&](auto &groups) {
		out.Add(uint64_t(groups.size()));
		std::for_each(groups.begin(), groups.end(), [&](idx_t group) { out.Add(uint64_t(group)); });
	};
	std::for_each(aggregate.grouping_sets.begin(), aggregate.grouping_sets.end(), add);
	std::for_each(aggregate.grouping_functions.begin(), aggregate.grouping_functions.end(), add);
}

} // namespace

string Signature(const Expression &expression, const ExpressionSettings &settings) {
	SignatureFormat writer;
	bool is_complete = Write(expression, writer);
	if (writer.uses_dialect) {
		auto zone = writer.uses_zone ? settings.zone : "";
		writer.Word(ExpressionSettings{settings.is_postgres, settings.day_order, zone}.Text());
	}
	return is_complete ? writer.text : "";
}

string Digest::Text() const {
	char text[33];
	snprintf(text, sizeof(text), "%016lx%016lx", high, low);
	return text;
}

DigestWriter &DigestWriter::Add(uint64_t number) {
	bytes.append(const_char_ptr_cast(&number), sizeof(number));
	return *this;
}

DigestWriter &DigestWriter::Add(const string &text) {
	Add(uint64_t(text.size())).bytes += text;
	return *this;
}

DigestWriter &DigestWriter::Add(const std::optional<Digest> &digest) {
	is_complete &= digest.has_value();
	return digest ? Add(digest->low).Add(digest->high) : *this;
}

DigestWriter &DigestWriter::Add(const LogicalType &type) {
	Add(uint64_t(type.id())).Add(uint64_t(type.AuxInfo() != nullptr));
	if (type.id() == LogicalTypeId::DECIMAL && type.AuxInfo()) {
		return Add(uint64_t(DecimalType::GetWidth(type) << 8 | DecimalType::GetScale(type))).Add(type.GetAlias());
	}
	Add(uint64_t(CharType::LengthOf(type).value_or(0)));
	return type.AuxInfo() ? Add(Serialized([&](Serializer &writer) { type.Serialize(writer); })) : *this;
}

DigestWriter &DigestWriter::Add(const Value &value) {
	Add(value.type()).Add(uint64_t(value.IsNull()));
	if (value.IsNull()) {
		return *this;
	}
	switch (value.type().InternalType()) {
	case PhysicalType::VARCHAR:
		return Add(StringValue::Get(value));
	case PhysicalType::INT32:
		return Add(uint64_t(value.GetValueUnsafe<int32_t>()));
	case PhysicalType::INT64:
		return Add(uint64_t(value.GetValueUnsafe<int64_t>()));
	default:
		return Add(Serialized([&](Serializer &writer) { value.Serialize(writer); }));
	}
}

DigestWriter &DigestWriter::Add(const Expression &expression, const ColumnDigests &columns) {
	DigestFormat format{*this, columns};
	is_complete &= Write(expression, format);
	return *this;
}

DigestWriter &DigestWriter::Add(const vector<BoundOrderByNode> &orders, const ColumnDigests &columns) {
	Add(uint64_t(orders.size()));
	for (auto &order : orders) {
		Add(uint64_t(order.type)).Add(uint64_t(order.null_order)).Add(*order.expression, columns);
	}
	return *this;
}

DigestWriter &DigestWriter::AddOptions(LogicalOperator &op) {
	using Op = LogicalOperatorType;
	switch (op.type) {
	case Op::LOGICAL_AGGREGATE_AND_GROUP_BY:
		return AddGroupingOptions(*this, op.Cast<LogicalAggregate>()), *this;
	case Op::LOGICAL_EXPRESSION_GET:
		return Add(uint64_t(op.Cast<LogicalExpressionGet>().expressions.size()));
	case Op::LOGICAL_ORDER_BY:
		return AddDirections(*this, op.Cast<LogicalOrder>().orders), *this;
	case Op::LOGICAL_LIMIT:
		for (auto bound : {&op.Cast<LogicalLimit>().limit_val, &op.Cast<LogicalLimit>().offset_val}) {
			bool is_constant = bound->Type() == LimitNodeType::CONSTANT_VALUE;
			Add(uint64_t(bound->Type())).Add(uint64_t(is_constant ? bound->GetConstantValue() : 0));
			is_complete &= is_constant || bound->Type() == LimitNodeType::UNSET;
		}
		return *this;
	case Op::LOGICAL_DISTINCT: {
		auto &distinct = op.Cast<LogicalDistinct>();
		Add(uint64_t(distinct.distinct_type));
		return distinct.order_by ? (AddDirections(*this, distinct.order_by->orders), *this) : Add(uint64_t(0));
	}
	case Op::LOGICAL_UNION:
	case Op::LOGICAL_EXCEPT:
	case Op::LOGICAL_INTERSECT:
		return Add(uint64_t(op.Cast<LogicalSetOperation>().setop_all));
	case Op::LOGICAL_RECURSIVE_CTE:
		return Add(uint64_t(op.Cast<LogicalRecursiveCTE>().union_all));
	case Op::LOGICAL_PROJECTION:
	case Op::LOGICAL_FILTER:
	case Op::LOGICAL_WINDOW:
	case Op::LOGICAL_UNNEST:
	case Op::LOGICAL_DUMMY_SCAN:
	case Op::LOGICAL_DELIM_GET:
		return *this;
	default:
		is_complete &= JoinTypeOf(op) != JoinType::INVALID;
		return is_complete ? (AddJoinOptions(*this, op), *this) : *this;
	}
}

DigestWriter &DigestWriter::AddSet(vector<std::optional<Digest>> digests) {
	std::sort(digests.begin(), digests.end());
	digests.erase(std::unique(digests.begin(), digests.end()), digests.end());
	Add(uint64_t(digests.size()));
	for (auto &digest : digests) {
		Add(digest);
	}
	return *this;
}

std::optional<Digest> DigestWriter::Finish() const {
	if (!is_complete) {
		return {};
	}
	lbx_digest halves[SHA256_DIGEST_LENGTH / sizeof(lbx_digest)];
	SHA256_CTX state;
	SHA256_Init(&state);
	SHA256_Update(&state, bytes.data(), bytes.size());
	SHA256_Final(reinterpret_cast<unsigned char *>(halves), &state);
	return Digest(halves[0]);
}

} // namespace lbx

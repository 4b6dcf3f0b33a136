#include "digest.hpp"
#include "../facts/fixed_errors.hpp"
#include "Query/DuckDBScan/char_type.hpp"

#include "duckdb/common/serializer/binary_serializer.hpp"
#include "duckdb/common/serializer/memory_stream.hpp"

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

} // namespace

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

// Some functions move a constant argument into their bind data, which they can then write.
template <class FUNCTION>
void DigestWriter::AddFunction(const FUNCTION &function, FunctionData *data) {
	Add(function.schema_name).Add(function.name).Add(uint64_t(function.original_arguments.size()));
	try {
		if (function.serialize && data) {
			Add(Serialized([&](Serializer &writer) { function.serialize(writer, data, function); }));
			return;
		}
	} catch (const NotImplementedException &) {
		// The dialect's functions refuse it. Their bind data follows from their arguments and the settings.
	}
	is_complete &= function.original_arguments.empty();
}

void DigestWriter::AddWindow(const BoundWindowExpression &call, const ColumnDigests &columns) {
	if (call.aggregate) {
		AddFunction(*call.aggregate, call.bind_info.get());
	}
	// The children follow as one list, so this says where each part ends.
	for (uint64_t number :
	     {call.partitions.size(), call.children.size(), size_t(call.start), size_t(call.end),
	      size_t(call.exclude_clause), size_t(call.ignore_nulls), size_t(call.distinct), size_t(!call.filter_expr),
	      size_t(!call.start_expr), size_t(!call.end_expr), size_t(!call.offset_expr), size_t(!call.default_expr)}) {
		Add(number);
	}
	Add(call.orders, columns).Add(call.arg_orders, columns);
	// Without an order only an aggregate of whole partitions is determined.
	is_complete &= !call.orders.empty() || (call.aggregate && call.end != WindowBoundary::CURRENT_ROW_ROWS &&
	                                        !call.start_expr && !call.end_expr);
}

DigestWriter &DigestWriter::Add(const Expression &expression, const ColumnDigests &columns) {
	if (auto column = ColumnOf(expression)) {
		return Add(uint64_t(0)).Add(columns(column->binding));
	}
	Add(uint64_t(expression.GetExpressionType())).Add(expression.return_type);
	switch (expression.GetExpressionClass()) {
	case ExpressionClass::BOUND_CONSTANT:
		Add(*ConstantOf(expression));
		break;
	case ExpressionClass::BOUND_FUNCTION: {
		auto &call = expression.Cast<BoundFunctionExpression>();
		AddFunction(call.function, call.bind_info.get());
		is_complete &= !call.function.HasBindLambdaCallback() &&
		               (call.function.GetStability() == FunctionStability::CONSISTENT || RaisesFixedError(expression));
		break;
	}
	case ExpressionClass::BOUND_AGGREGATE: {
		auto &call = expression.Cast<BoundAggregateExpression>();
		AddFunction(call.function, call.bind_info.get());
		Add(uint64_t(call.children.size())).Add(uint64_t(call.IsDistinct())).Add(uint64_t(!call.filter));
		call.order_bys ? Add(call.order_bys->orders, columns) : Add(uint64_t(0));
		break;
	}
	case ExpressionClass::BOUND_WINDOW:
		AddWindow(expression.Cast<BoundWindowExpression>(), columns);
		break;
	case ExpressionClass::BOUND_CAST: {
		auto &cast = expression.Cast<BoundCastExpression>();
		// The dialect tells a cast that was written from one that the binder has added (Uncast).
		Add(uint64_t(cast.try_cast)).Add(uint64_t(cast.GetQueryLocation() == cast.child->GetQueryLocation()));
		is_complete &= cast.return_type.id() == LogicalTypeId::VARCHAR || !ConstantOf(*cast.child) ||
		               !NamesMoment(*ConstantOf(*cast.child));
		break;
	}
	case ExpressionClass::BOUND_BETWEEN:
		Add(uint64_t(expression.Cast<BoundBetweenExpression>().lower_inclusive));
		Add(uint64_t(expression.Cast<BoundBetweenExpression>().upper_inclusive));
		break;
	case ExpressionClass::BOUND_CASE:
	case ExpressionClass::BOUND_COMPARISON:
	case ExpressionClass::BOUND_CONJUNCTION:
	case ExpressionClass::BOUND_OPERATOR:
	case ExpressionClass::BOUND_UNNEST:
		break;
	default:
		is_complete = false;
	}
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) { Add(child, columns); });
	return Add(UINT64_MAX);
}

DigestWriter &DigestWriter::Add(const vector<BoundOrderByNode> &orders, const ColumnDigests &columns) {
	Add(uint64_t(orders.size()));
	for (auto &order : orders) {
		Add(uint64_t(order.type)).Add(uint64_t(order.null_order)).Add(*order.expression, columns);
	}
	return *this;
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

#include "types.hpp"

namespace lbx {
using namespace duckdb;

PhysicalType SignedForm(const LogicalType &type) {
	if (type.id() != LogicalTypeId::ENUM) {
		return type.InternalType();
	}
	auto width = GetTypeIdSize(type.InternalType());
	if (EnumType::GetSize(type) > idx_t(1) << (8 * width - 1)) {
		return type.InternalType();
	}
	return width == 1 ? PhysicalType::INT8 : width == 2 ? PhysicalType::INT16 : PhysicalType::INT32;
}

lbx_value_kind KindOf(const LogicalType &type) {
	switch (SignedForm(type)) {
	case PhysicalType::BOOL:
	case PhysicalType::INT8:
	case PhysicalType::INT16:
	case PhysicalType::INT32:
	case PhysicalType::INT64:
		return LBX_VALUE_INTEGER;
	case PhysicalType::INT128:
		return LBX_VALUE_WIDE;
	case PhysicalType::FLOAT:
	case PhysicalType::DOUBLE:
		return LBX_VALUE_REAL;
	case PhysicalType::VARCHAR:
		return LBX_VALUE_TEXT;
	default:
		return LBX_VALUE_OPAQUE;
	}
}

bool EqualsByBytes(const LogicalType &type) {
	if (type.id() == LogicalTypeId::VARCHAR || type.id() == LogicalTypeId::BLOB) {
		return !type.HasAlias() && (type.id() == LogicalTypeId::BLOB || StringType::GetCollation(type).empty());
	}
	return (KindOf(type) == LBX_VALUE_INTEGER || KindOf(type) == LBX_VALUE_WIDE) && type.id() != LogicalTypeId::TIME_TZ;
}

bool GroupsByBytes(const LogicalType &type) {
	return EqualsByBytes(type) || (type.id() == LogicalTypeId::BLOB && type.HasAlias());
}

int64_t IntegerOf(const Value &value) {
	if (value.type().id() == LogicalTypeId::ENUM) {
		return value.GetValue<uint32_t>();
	}
	switch (value.type().InternalType()) {
	case PhysicalType::BOOL:
		return BooleanValue::Get(value);
	case PhysicalType::INT8:
		return value.GetValueUnsafe<int8_t>();
	case PhysicalType::INT16:
		return value.GetValueUnsafe<int16_t>();
	case PhysicalType::INT32:
		return value.GetValueUnsafe<int32_t>();
	default:
		return value.GetValueUnsafe<int64_t>();
	}
}

bool IsMeasureType(const LogicalType &type) {
	auto held = type.InternalType();
	return type.id() != LogicalTypeId::TIME_TZ && held != PhysicalType::UINT128 &&
	       (held == PhysicalType::BOOL || TypeIsNumeric(held));
}

} // namespace lbx

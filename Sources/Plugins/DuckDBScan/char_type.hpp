// character(n) in the engine: a text with a collation that it passes over, and a length that takes no part in comparing types. A type that differs
// from VARCHAR without having an alias sends the engine into endless recursion whenever it puts a single value into a vector.
#pragma once
#include "engine.hpp"

#include "duckdb/common/extra_type_info.hpp"

#include <optional>

namespace lbx {

class CharType final : public duckdb::StringTypeInfo {
public:
	explicit CharType(int64_t length) : StringTypeInfo(CHAR_COLLATION), length(length) {}

	static LogicalType Of(int64_t length) { return LogicalType(duckdb::LogicalTypeId::VARCHAR, duckdb::make_shared_ptr<CharType>(length)); }

	static std::optional<int64_t> LengthOf(const LogicalType &type) {
		auto info = dynamic_cast<const CharType *>(type.AuxInfo().get());
		return info ? std::optional(info->length) : std::nullopt;
	}

	duckdb::shared_ptr<duckdb::ExtraTypeInfo> Copy() const override { return duckdb::make_shared_ptr<CharType>(*this); }

private:
	int64_t length;
};

} // namespace lbx

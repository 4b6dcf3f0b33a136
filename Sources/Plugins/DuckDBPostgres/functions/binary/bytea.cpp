// Texts as bytea: \xdeadbeef, \ooo for a byte and \\ for a backslash, and \xde\xad as the engine itself writes. All else stands for its own bytes.
#include "../../dialect.hpp"
#include "../functions.hpp"
#include "../rows.hpp"

#include "duckdb/common/vector_operations/unary_executor.hpp"
#include "duckdb/function/cast/cast_function_set.hpp"
#include "duckdb/function/cast/default_casts.hpp"
#include "duckdb/main/config.hpp"

#include <optional>

namespace lbx {

using namespace duckdb;

static int Digit(char letter) {
	return letter >= '0' && letter <= '9' ? letter - '0' : (letter | 0x20) >= 'a' && (letter | 0x20) <= 'f' ? (letter | 0x20) - 'a' + 10 : -1;
}

// Pairs of digits, perhaps with blanks between them.
static std::optional<string> HexBytes(std::string_view digits) {
	string bytes;
	bytes.reserve(digits.size() / 2);
	for (idx_t i = 0; i < digits.size(); i++) {
		if (StringUtil::CharacterIsSpace(digits[i])) {
			continue;
		}
		if (i + 1 == digits.size() || Digit(digits[i]) < 0 || Digit(digits[i + 1]) < 0) {
			return std::nullopt;
		}
		bytes += static_cast<char>(Digit(digits[i]) * 16 + Digit(digits[i + 1]));
		i++;
	}
	return bytes;
}

// nothing where a backslash begins neither.
static std::optional<string> Bytes(std::string_view text, bool is_postgres) {
	if (text.substr(0, 2) == "\\x" && text.find('\\', 2) == std::string_view::npos) {
		// To the engine \xdeadbee is one byte and five letters.
		if (auto hex = HexBytes(text.substr(2)); is_postgres || (hex && hex->size() * 2 + 2 == text.size())) {
			return hex;
		}
	}
	string bytes;
	bytes.reserve(text.size());
	auto is_octal = [&](idx_t at) { return at < text.size() && text[at] >= '0' && text[at] <= '7'; };
	for (idx_t i = 0; i < text.size(); i++) {
		if (text[i] != '\\') {
			bytes += text[i];
		} else if (i + 1 < text.size() && text[i + 1] == '\\') {
			bytes += text[++i];
		} else if (i + 3 < text.size() && text[i + 1] == 'x' && Digit(text[i + 2]) >= 0 && Digit(text[i + 3]) >= 0) {
			bytes += static_cast<char>(Digit(text[i + 2]) * 16 + Digit(text[i + 3]));
			i += 3;
		} else if (is_octal(i + 1) && text[i + 1] < '4' && is_octal(i + 2) && is_octal(i + 3)) {
			bytes += static_cast<char>((text[i + 1] - '0') * 64 + (text[i + 2] - '0') * 8 + text[i + 3] - '0');
			i += 3;
		} else {
			return std::nullopt;
		}
	}
	return bytes;
}

template <bool IS_POSTGRES>
static bool CastToBytes(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	bool all_well = true;
	UnaryExecutor::ExecuteWithNulls<string_t, string_t>(source, result, count, [&](string_t value, ValidityMask &mask, idx_t row) {
		if (auto bytes = Bytes(std::string_view(value.GetData(), value.GetSize()), IS_POSTGRES)) {
			return StringVector::AddStringOrBlob(result, *bytes);
		}
		if (!parameters.error_message) {
			auto state = IS_POSTGRES && StringUtil::StartsWith(value.GetString(), "\\x") ? "22023" : "22P02";
			Fail(failures::INVALID_VALUE, state, "invalid input syntax for type bytea\nWrite \\x and pairs of hexadecimal digits, or a backslash twice.");
		}
		*parameters.error_message = "invalid input syntax for type bytea";
		all_well = false;
		mask.SetInvalid(row);
		return string_t();
	});
	return all_well;
}

void AddByteaCast(ClientContext &context) {
	auto cost = CastFunctionSet::ImplicitCastCost(context, TEXT, LogicalType::BLOB);
	bind_cast_function_t bind = [](BindCastInput &input, const LogicalType &, const LogicalType &) {
		bool is_postgres = input.context && DialectState::Of(*input.context)->IsPostgres(*input.context);
		return BoundCastInfo(is_postgres ? CastToBytes<true> : CastToBytes<false>);
	};
	DBConfig::GetConfig(context).GetCastFunctions().RegisterCastFunction(TEXT, LogicalType::BLOB, bind, cost);
}

} // namespace lbx

// DuckDB's ILIKE lowers the pattern and the text into new memory for each row, and matches by backtracking; so does
// LIKE with an escape. Its lower and upper are fast only where statistics say that a column is ASCII, which those of
// our segments do not.
#include "like.hpp"
#include "../rows.hpp"

#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"

namespace duckdb {
// Of the library, whose header for them needs others that it does not ship.
idx_t LowerLength(const char *text, idx_t size);
void LowerCase(const char *text, idx_t size, char *lowered);
idx_t FindStrInStr(const unsigned char *text, idx_t size, const unsigned char *wanted, idx_t wanted_size);
} // namespace duckdb

namespace lbx {

using namespace duckdb;

namespace {

// Changes the case of the 26 letters from FIRST on. False if the text is not ASCII, and the output then is of no use.
template <char FIRST>
bool ChangeAsciiCase(std::string_view text, char *out) {
	constexpr uint64_t ONES = 0x0101010101010101, HIGH_BITS = 0x80 * ONES;
	uint64_t seen = 0;
	auto change = [&](uint64_t word) {
		seen |= word;
		auto is_letter = (word + (0x80 - FIRST) * ONES) & ~(word + (0x80 - FIRST - 26) * ONES) & HIGH_BITS;
		return word ^ is_letter >> 2;
	};
	if (text.size() < 8) {
		for (size_t at = 0; at < text.size(); at++) {
			out[at] = char(change(uint8_t(text[at])));
		}
		return (seen & HIGH_BITS) == 0;
	}
	// The last word may overlap the one before.
	for (size_t next = 0; next < text.size(); next += 8) {
		auto at = std::min(next, text.size() - 8);
		auto word = change(Load<uint64_t>(const_data_ptr_cast(text.data() + at)));
		memcpy(out + at, &word, 8);
	}
	return (seen & HIGH_BITS) == 0;
}

// Valid until the buffer is used again.
std::string_view Lowered(std::string_view text, string &buffer) {
	if (buffer.size() < text.size()) {
		buffer.resize(text.size());
	}
	if (ChangeAsciiCase<'A'>(text, buffer.data())) {
		return {buffer.data(), text.size()};
	}
	buffer.resize(LowerLength(text.data(), text.size()));
	LowerCase(text.data(), text.size(), buffer.data());
	return buffer;
}

// A pattern without _, as the texts between its %.
class LikeSegments {
public:
	static std::optional<LikeSegments> Of(std::string_view pattern, bool has_escape) {
		LikeSegments made;
		for (size_t at = 0; at < pattern.size(); at++) {
			if (pattern[at] == '%') {
				made.segments.emplace_back();
			} else if (pattern[at] == '_' || pattern[at] == 0 ||
			           (has_escape && pattern[at] == '\\' && ++at == pattern.size())) {
				return std::nullopt;
			} else {
				made.segments.back() += pattern[at];
			}
		}
		return made;
	}

	bool Matches(std::string_view text) const {
		auto &first = segments.front(), &last = segments.back();
		if (segments.size() == 1) {
			return text == first;
		}
		if (text.size() < first.size() + last.size() || text.substr(0, first.size()) != first ||
		    text.substr(text.size() - last.size()) != last) {
			return false;
		}
		text = text.substr(first.size(), text.size() - first.size() - last.size());
		for (size_t i = 1; i + 1 < segments.size(); i++) {
			auto &wanted = segments[i];
			auto found = wanted.empty() ? 0
			                            : FindStrInStr(const_uchar_ptr_cast(text.data()), text.size(),
			                                           const_uchar_ptr_cast(wanted.data()), wanted.size());
			if (found == DConstants::INVALID_INDEX) {
				return false;
			}
			text.remove_prefix(found + wanted.size());
		}
		return true;
	}

private:
	std::vector<string> segments{1};
};

std::optional<std::string_view> ConstantString(Vector &values) {
	if (values.GetVectorType() != VectorType::CONSTANT_VECTOR || ConstantVector::IsNull(values)) {
		return std::nullopt;
	}
	auto &value = *ConstantVector::GetData<string_t>(values);
	return std::string_view(value.GetData(), value.GetSize());
}

// (text, pattern [, escape]). False for what is left to DuckDB.
template <bool IGNORES_CASE, bool IS_NEGATED>
bool TryLike(DataChunk &input, Vector &result) {
	bool has_escape = input.ColumnCount() == 3;
	auto pattern = ConstantString(input.data[1]);
	if (!pattern || (has_escape && ConstantString(input.data[2]) != "\\")) {
		return false;
	}
	string buffer;
	auto segments = LikeSegments::Of(IGNORES_CASE ? Lowered(*pattern, buffer) : *pattern, has_escape);
	if (!segments) {
		return false;
	}
	UnaryExecutor::Execute<string_t, bool>(input.data[0], result, input.size(), [&](const string_t &value) {
		std::string_view text(value.GetData(), value.GetSize());
		return segments->Matches(IGNORES_CASE ? Lowered(text, buffer) : text) != IS_NEGATED;
	});
	return true;
}

// False unless all texts are ASCII.
template <char FIRST>
bool TryChangeCase(DataChunk &input, Vector &result) {
	bool is_ascii = true;
	UnaryExecutor::Execute<string_t, string_t>(input.data[0], result, input.size(), [&](const string_t &text) {
		if (!is_ascii) {
			return text;
		}
		auto size = uint32_t(text.GetSize());
		auto made = text.IsInlined() ? string_t(size) : StringVector::EmptyString(result, size);
		is_ascii = ChangeAsciiCase<FIRST>({text.GetData(), size}, made.GetDataWriteable());
		made.Finalize();
		return made;
	});
	return is_ascii;
}

void TryFirst(ClientContext &context, const char *name, bool (*attempt)(DataChunk &, Vector &)) {
	auto &entry = Catalog::GetEntry<ScalarFunctionCatalogEntry>(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, name);
	for (auto &function : entry.functions.functions) {
		if (function.arguments[0] != TEXT) {
			continue;
		}
		auto general = function.GetFunctionCallback();
		function.SetFunctionCallback([attempt, general](DataChunk &input, ExpressionState &state, Vector &result) {
			if (!attempt(input, result)) {
				general(input, state, result);
			}
		});
	}
}

} // namespace

void SpeedUpCaseFolding(ClientContext &context) {
	TryFirst(context, "~~*", TryLike<true, false>);
	TryFirst(context, "!~~*", TryLike<true, true>);
	TryFirst(context, "ilike_escape", TryLike<true, false>);
	TryFirst(context, "not_ilike_escape", TryLike<true, true>);
	TryFirst(context, "like_escape", TryLike<false, false>);
	TryFirst(context, "not_like_escape", TryLike<false, true>);
	TryFirst(context, "lower", TryChangeCase<'A'>);
	TryFirst(context, "upper", TryChangeCase<'a'>);
}

} // namespace lbx

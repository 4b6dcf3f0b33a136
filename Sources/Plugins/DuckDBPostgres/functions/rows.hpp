// Functions written for one row at a time: `Each(name, arguments, type, body)`, where `body` takes a `Row` and gives the
// value, or an std::optional that is empty for NULL. A NULL argument gives NULL without a call.
#pragma once
#include "functions.hpp"

#include "duckdb/common/types/value.hpp"
#include "duckdb/common/types/vector.hpp"
#include "duckdb/common/vector_operations/unary_executor.hpp"
#include "duckdb/function/cast/default_casts.hpp"

#include <algorithm>
#include <optional>
#include <string_view>

namespace lbx {

class Row {
public:
	explicit Row(DataChunk &input) : formats(input.ColumnCount()) {
		for (idx_t i = 0; i < formats.size(); i++) {
			input.data[i].ToUnifiedFormat(input.size(), formats[i]);
		}
	}

	template <class T>
	T Get(idx_t column) const {
		return At<T>(column);
	}
	// Valid until the next row.
	std::string_view Text(idx_t column) const {
		auto &value = At<string_t>(column);
		return std::string_view(value.GetData(), value.GetSize());
	}
	string Copy(idx_t column) const {
		return string(Text(column));
	}
	bool IsNull(idx_t column) const {
		return !formats[column].validity.RowIsValid(formats[column].sel->get_index(row));
	}
	bool HasNull() const {
		for (idx_t i = 0; i < formats.size(); i++) {
			if (IsNull(i)) {
				return true;
			}
		}
		return false;
	}
	// In any row.
	bool MayHaveNull() const {
		return std::any_of(formats.begin(), formats.end(), [](auto &format) { return !format.validity.AllValid(); });
	}
	idx_t Count() const {
		return formats.size();
	}

	idx_t row = 0;

private:
	// DuckDB's accessors are calls that check the type and the bounds, which takes longer than many a body.
	template <class T>
	const T &At(idx_t column) const {
		return reinterpret_cast<const T *>(formats[column].data)[formats[column].sel->get_index(row)];
	}

	std::vector<duckdb::UnifiedVectorFormat> formats;
};

// Copies bytes for a result. Short ones need no call into the library.
inline string_t KeepBytes(Vector &result, std::string_view bytes) {
	if (bytes.size() <= string_t::INLINE_LENGTH) {
		return string_t(bytes.data(), uint32_t(bytes.size()));
	}
	return duckdb::StringVector::AddStringOrBlob(result, bytes.data(), bytes.size());
}

template <class T>
void Store(Vector &result, idx_t row, const T &value) {
	reinterpret_cast<T *>(result.GetData())[row] = value;
}
inline void Store(Vector &result, idx_t row, std::string_view value) {
	duckdb::FlatVector::GetData<string_t>(result)[row] = KeepBytes(result, value);
}
inline void Store(Vector &result, idx_t row, const string &value) {
	Store(result, row, std::string_view(value));
}
inline void Store(Vector &result, idx_t row, const duckdb::Value &value) {
	result.SetValue(row, value);
}
template <class T>
void Store(Vector &result, idx_t row, const std::optional<T> &value) {
	if (value) {
		Store(result, row, *value);
	} else {
		duckdb::FlatVector::SetNull(result, row, true);
	}
}

// A row may take long, as a regular expression does: the engine itself looks only between chunks whether the statement was cancelled.
inline void StopIfCancelled(ExpressionState *state) {
	if (state && state->HasContext() && state->GetContext().IsInterrupted()) {
		throw duckdb::InterruptException();
	}
}

template <class F>
void RunRows(DataChunk &input, Vector &result, const F &body, bool takes_null, ExpressionState *state = nullptr) {
	bool is_constant = input.AllConstant();
	result.SetVectorType(VectorType::FLAT_VECTOR);
	Row row(input);
	idx_t count = is_constant ? 1 : input.size();
	auto context = state && state->HasContext() ? &state->GetContext() : nullptr;
	bool skips_nulls = !takes_null && row.MayHaveNull();
	for (row.row = 0; row.row < count; row.row++) {
		if (context && context->interrupted) {
			throw duckdb::InterruptException();
		}
		if (skips_nulls && row.HasNull()) {
			duckdb::FlatVector::SetNull(result, row.row, true);
		} else {
			Store(result, row.row, body(row));
		}
	}
	if (is_constant) {
		result.SetVectorType(VectorType::CONSTANT_VECTOR);
	}
}

template <class F>
ScalarFunction Each(const char *name, vector<LogicalType> arguments, LogicalType type, F body) {
	return ScalarFunction(name, std::move(arguments), std::move(type),
	                      [body](DataChunk &input, ExpressionState &state, Vector &result) { RunRows(input, result, body, false, &state); });
}

// NULL arguments reach the body.
template <class F>
ScalarFunction EachWithNull(const char *name, vector<LogicalType> arguments, LogicalType type, F body) {
	ScalarFunction function(name, std::move(arguments), std::move(type),
	                        [body](DataChunk &input, ExpressionState &state, Vector &result) { RunRows(input, result, body, true, &state); });
	function.SetNullHandling(duckdb::FunctionNullHandling::SPECIAL_HANDLING);
	return function;
}

inline vector<string> TextsOf(const duckdb::Value &list) {
	vector<string> texts;
	for (auto &item : duckdb::ListValue::GetChildren(list)) {
		if (!item.IsNull()) {
			texts.push_back(duckdb::StringValue::Get(item));
		}
	}
	return texts;
}

// Of a value and a list of texts, which is read as a whole.
template <class F>
ScalarFunction WithList(const char *name, vector<LogicalType> arguments, LogicalType type, F body) {
	return ScalarFunction(name, std::move(arguments), std::move(type), [body](DataChunk &input, ExpressionState &, Vector &result) {
		auto &lists = input.data[1];
		RunRows(
			input, result, [&](const Row &row) { return body(row, TextsOf(lists.GetValue(row.row))); }, false);
	});
}

// A cast of one value after the other. What a value fails with is the statement's error, or NULL under TRY_CAST.
template <class FROM, class TO, class F>
bool CastEach(Vector &source, Vector &result, idx_t count, duckdb::CastParameters &parameters, const F &convert) {
	bool all_well = true;
	duckdb::UnaryExecutor::ExecuteWithNulls<FROM, TO>(source, result, count, [&](FROM value, duckdb::ValidityMask &mask, idx_t row) -> TO {
		try {
			return convert(value);
		} catch (const std::exception &error) {
			if (!parameters.error_message) {
				throw;
			}
			*parameters.error_message = duckdb::ErrorData(error).RawMessage();
			all_well = false;
			mask.SetInvalid(row);
			return TO();
		}
	});
	return all_well;
}

// Texts as characters: PostgreSQL counts those.
inline idx_t NextCharacter(std::string_view text, idx_t byte) {
	byte++;
	while (byte < text.size() && (text[byte] & 0xC0) == 0x80) {
		byte++;
	}
	return byte;
}
// The byte at which the character `index`, from 0, begins; the size behind the last.
inline idx_t ByteOf(std::string_view text, int64_t index) {
	idx_t byte = 0;
	// Eight at a time while they are ASCII.
	constexpr uint64_t HIGH_BITS = 0x8080808080808080;
	for (; index >= 8 && byte + 8 <= text.size(); index -= 8, byte += 8) {
		if (duckdb::Load<uint64_t>(duckdb::const_data_ptr_cast(text.data() + byte)) & HIGH_BITS) {
			break;
		}
	}
	while (index-- > 0 && byte < text.size()) {
		byte = NextCharacter(text, byte);
	}
	return byte;
}
inline int64_t CountCharacters(std::string_view text) {
	// All bytes but UTF-8's continuations, 10xxxxxx, which are counted eight at a time.
	constexpr uint64_t ONES = 0x0101010101010101;
	auto continuations = [](uint64_t word) { return (word >> 7 & ~word >> 6 & ONES) * ONES >> 56; };
	auto word_at = [&](size_t offset) {
		return duckdb::Load<uint64_t>(duckdb::const_data_ptr_cast(text.data() + offset));
	};
	int64_t count = text.size();
	size_t done = 0;
	for (; done + 8 <= text.size(); done += 8) {
		count -= continuations(word_at(done));
	}
	if (done > 0 && done < text.size()) {
		// The last word overlaps bytes that are counted, and those are its low ones.
		return count - continuations(word_at(text.size() - 8) >> 8 * (done + 8 - text.size()));
	}
	for (; done < text.size(); done++) {
		count -= (text[done] & 0xC0) == 0x80;
	}
	return count;
}

// For arguments of any type, which the engine casts to text.
inline duckdb::unique_ptr<duckdb::FunctionData> BindTexts(ClientContext &, ScalarFunction &function,
                                                          vector<unique_ptr<duckdb::Expression>> &) {
	for (auto &argument : function.arguments) {
		argument = LogicalType::VARCHAR;
	}
	if (function.HasVarArgs()) {
		function.varargs = LogicalType::VARCHAR;
	}
	return nullptr;
}

// A list of texts as a value; an empty optional is NULL.
duckdb::Value TextList(const vector<std::optional<string>> &items);

} // namespace lbx

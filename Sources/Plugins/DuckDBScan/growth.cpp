// Functions that make much out of little: repeat('x', 1000000000) is fifteen letters and a gigabyte.
//
// DuckDB takes such memory outside of its limit, and computes calls whose arguments are constants while it plans, where it looks at no
// interrupt, several times over, and keeps the result with the plan. So each of these functions says how much it is about to make, and:
//   1. an interrupted statement makes nothing more;
//   2. a plan keeps small constants only: DuckDB leaves a call that fails to the execution;
//   3. what the memory limit has no room for is refused.
#include "growth.hpp"

#include "duckdb/catalog/catalog.hpp"
#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"
#include "duckdb/common/types/interval.hpp"
#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/execution/expression_executor_state.hpp"
#include "duckdb/main/capi/capi_internal.hpp"
#include "duckdb/main/client_context.hpp"
#include "duckdb/main/client_context_state.hpp"
#include "duckdb/storage/buffer_manager.hpp"

#include <cmath>
#include <numeric>

namespace lbx {

using namespace duckdb;

// Bytes that one call may put into a plan.
static constexpr double CONSTANT_BYTES_MAX = 16 << 20;
// The same for all calls of a statement.
static constexpr double STATEMENT_CONSTANT_BYTES_MAX = 64 << 20;
// Below, nobody looks.
static constexpr double UNNOTICED_BYTES = 64 << 10;

// Bytes of such constants that were computed for the plans of a connection.
struct PlanConstants : public ClientContextState {
	std::atomic<uint64_t> bytes {0};
	// Of the statement that is being planned, which has a transaction of its own.
	std::atomic<uint64_t> statement_bytes{0};

	void TransactionBegin(MetaTransaction &, ClientContext &) override { statement_bytes = 0; }

	static shared_ptr<PlanConstants> Of(ClientContext &context) {
		return context.registered_state->GetOrCreate<PlanConstants>("lbx_plan_constants");
	}
};

// A statement has an executor from the end of its planning on.
static bool IsPlanning(ClientContext &context) {
	try {
		context.GetExecutor();
		return false;
	} catch (const std::exception &) {
		return true;
	}
}

static void Admit(ExpressionState &state, double bytes) {
	if (bytes < UNNOTICED_BYTES || !state.root.executor || !state.root.executor->HasContext()) {
		return;
	}
	auto &context = state.GetContext();
	if (context.IsInterrupted()) {
		throw InterruptException();
	}
	if (IsPlanning(context)) {
		auto constants = PlanConstants::Of(context);
		if (bytes > CONSTANT_BYTES_MAX || bytes + constants->statement_bytes > STATEMENT_CONSTANT_BYTES_MAX) {
			throw InvalidInputException("a constant of %llu bytes is too large for a plan", (unsigned long long)bytes);
		}
		constants->bytes += uint64_t(bytes);
		constants->statement_bytes += uint64_t(bytes);
	}
	auto &memory = BufferManager::GetBufferManager(context);
	auto room = double(memory.GetMaxMemory()) - double(memory.GetUsedMemory());
	if (bytes > room) {
		throw OutOfMemoryException("a value of %llu bytes does not fit into the %llu that are left of the memory limit",
		                           (unsigned long long)bytes, (unsigned long long)std::max(room, 0.0));
	}
}

// 1. How much a call makes

// A column of a call's arguments as numbers.
class Numbers {
public:
	Numbers(DataChunk &args, idx_t column) {
		if (column < args.ColumnCount()) {
			type = args.data[column].GetType().InternalType();
			args.data[column].ToUnifiedFormat(args.size(), format);
		}
	}
	bool IsThere() const { return type != PhysicalType::INVALID; }
	bool IsNull(idx_t row) const { return IsThere() && !format.validity.RowIsValid(format.sel->get_index(row)); }
	// 0 where there is none.
	double operator[](idx_t row) const {
		auto place = type == PhysicalType::INVALID ? 0 : format.sel->get_index(row);
		if (type == PhysicalType::INVALID || !format.validity.RowIsValid(place)) {
			return 0;
		}
		switch (type) {
		case PhysicalType::INT32:
			return double(UnifiedVectorFormat::GetData<int32_t>(format)[place]);
		case PhysicalType::INT64:
			return double(UnifiedVectorFormat::GetData<int64_t>(format)[place]);
		case PhysicalType::UINT64:
			return double(UnifiedVectorFormat::GetData<uint64_t>(format)[place]);
		case PhysicalType::VARCHAR:
			return double(UnifiedVectorFormat::GetData<string_t>(format)[place].GetSize());
		case PhysicalType::LIST:
			return double(UnifiedVectorFormat::GetData<list_entry_t>(format)[place].length) * LIST_VALUE_BYTES;
		case PhysicalType::INTERVAL:
			return double(Interval::GetMicro(UnifiedVectorFormat::GetData<interval_t>(format)[place]));
		default:
			return 0;
		}
	}

	static constexpr double LIST_VALUE_BYTES = 16;

private:
	PhysicalType type = PhysicalType::INVALID;
	UnifiedVectorFormat format;
};

// Of a value's own size, so many times.
static double Repeated(const Numbers &value, const Numbers &times, const Numbers &, idx_t row) {
	return value[row] * std::max(times[row], 0.0);
}

// Up to so many letters.
static double Padded(const Numbers &, const Numbers &letters, const Numbers &, idx_t row) {
	return std::max(letters[row], 0.0);
}

static double Resized(const Numbers &, const Numbers &length, const Numbers &, idx_t row) {
	return std::max(length[row], 0.0) * Numbers::LIST_VALUE_BYTES;
}

// From 0 to the first argument, or from the first to the second by steps of the third.
static double Ranged(const Numbers &first, const Numbers &second, const Numbers &step, idx_t row) {
	if (first.IsNull(row) || second.IsNull(row) || (step.IsThere() && step[row] == 0)) {
		return 0;
	}
	auto count = (second.IsThere() ? second[row] - first[row] : first[row]) / (step.IsThere() ? step[row] : 1);
	return std::max(count, 0.0) * sizeof(int64_t);
}

typedef double (*growth_t)(const Numbers &, const Numbers &, const Numbers &, idx_t);

static double BytesOf(DataChunk &args, growth_t growth) {
	Numbers first(args, 0), second(args, 1), third(args, 2);
	double sum = 0;
	for (idx_t row = 0, end = args.AllConstant() ? 1 : args.size(); row < end; row++) {
		sum += growth(first, second, third, row);
	}
	return sum;
}

// A table of all pairs of letters, a row at a time.
static double PairedBytes(DataChunk &args) {
	Numbers first(args, 0), second(args, 1);
	double most = 0;
	for (idx_t row = 0, end = args.AllConstant() ? 1 : args.size(); row < end; row++) {
		most = std::max(most, first[row] * second[row] * sizeof(idx_t));
	}
	return most;
}

// A part for each separator, at most.
static double Parted(const Numbers &text, const Numbers &separator, const Numbers &, idx_t row) {
	// Shorter texts are not held to the worst that they might be.
	return text[row] < UNNOTICED_BYTES ? 0 : text[row] / std::max(separator[row], 1.0) * Numbers::LIST_VALUE_BYTES;
}

// All arguments one after the other, with the first between them if it is a separator.
static double JoinedBytes(DataChunk &args, bool has_separator) {
	// Many rows are counted when they are allocated (large_values.cpp). Constants and the steps of list_reduce are not.
	static constexpr idx_t FEW_ROWS = 64;
	idx_t rows = args.AllConstant() ? 1 : args.size();
	double sum = 0;
	for (idx_t column = 0; rows <= FEW_ROWS && column < args.ColumnCount(); column++) {
		Numbers sizes(args, column);
		auto type = args.data[column].GetType().InternalType();
		for (idx_t row = 0; row < rows && (type == PhysicalType::VARCHAR || type == PhysicalType::LIST); row++) {
			sum += sizes[row] * (has_separator && column == 0 ? args.ColumnCount() : 1);
		}
	}
	return args.AllConstant() || sum > CONSTANT_BYTES_MAX ? sum : 0;
}

// The widths in the templates of printf and format.
static double WidthBytes(DataChunk &args) {
	UnifiedVectorFormat format;
	args.data[0].ToUnifiedFormat(args.size(), format);
	double sum = 0;
	for (idx_t row = 0, end = args.AllConstant() ? 1 : args.size(); row < end; row++) {
		auto place = format.sel->get_index(row);
		auto text = format.validity.RowIsValid(place) ? UnifiedVectorFormat::GetData<string_t>(format)[place].GetString() : string();
		for (auto at = text.find_first_of("%{"); at != string::npos; at = text.find_first_of("%{", at)) {
			double width = 0;
			for (at++; at < text.size() && strchr("0123456789.:$-+#<>^", text[at]); at++) {
				bool is_digit = StringUtil::CharacterIsDigit(text[at]);
				sum += is_digit ? 0 : width;
				width = is_digit ? width * 10 + (text[at] - '0') : 0;
			}
			sum += width;
		}
	}
	return sum;
}

// What replace() makes: the text with so many times the difference of the other two.
static double ReplacedBytes(DataChunk &args) {
	UnifiedVectorFormat formats[3];
	for (idx_t i = 0; i < 3; i++) {
		args.data[i].ToUnifiedFormat(args.size(), formats[i]);
	}
	double sum = 0;
	for (idx_t row = 0, end = args.AllConstant() ? 1 : args.size(); row < end; row++) {
		std::string_view texts[3];
		for (idx_t i = 0; i < 3; i++) {
			auto place = formats[i].sel->get_index(row);
			if (formats[i].validity.RowIsValid(place)) {
				auto &text = UnifiedVectorFormat::GetData<string_t>(formats[i])[place];
				texts[i] = {text.GetData(), text.GetSize()};
			}
		}
		auto &[text, from, to] = texts;
		// Most texts are not worth counting in.
		if (from.empty() || to.size() <= from.size() || double(text.size()) / from.size() * to.size() < UNNOTICED_BYTES) {
			continue;
		}
		double count = 0;
		for (auto at = text.find(from); at != std::string_view::npos; at = text.find(from, at + from.size())) {
			count++;
		}
		sum += text.size() + count * (to.size() - from.size());
	}
	return sum;
}

// 2. The functions

// DuckDB's own copies letter by letter.
static void RepeatText(DataChunk &args, ExpressionState &, Vector &result) {
	BinaryExecutor::Execute<string_t, int64_t, string_t>(
	    args.data[0], args.data[1], result, args.size(), [&](string_t text, int64_t times) {
		    auto size = text.GetSize();
		    if (size == 0 || times <= 0) {
			    return StringVector::EmptyString(result, 0);
		    }
		    if (uint64_t(times) > NumericLimits<uint32_t>::Maximum() / size) {
			    throw OutOfRangeException("a text has at most 4 GB: repeat() was asked for %llu times %llu bytes",
			                              (unsigned long long)times, (unsigned long long)size);
		    }
		    auto whole = idx_t(times) * size;
		    auto made = StringVector::EmptyString(result, whole);
		    auto out = made.GetDataWriteable();
		    memcpy(out, text.GetData(), size);
		    for (idx_t done = size; done < whole;) {
			    auto part = std::min(done, whole - done);
			    memcpy(out + done, out, part);
			    done += part;
		    }
		    made.Finalize();
		    return made;
	    });
}

// DuckDB's own looks at no interrupt, and two texts of a megabyte take it an hour. Bytes are compared, as there.
static void EditDistance(DataChunk &args, ExpressionState &state, Vector &result) {
	vector<int64_t> costs;
	BinaryExecutor::Execute<string_t, string_t, int64_t>(args.data[0], args.data[1], result, args.size(), [&](string_t from, string_t to) {
		auto rows = from.GetData(), columns = to.GetData();
		costs.resize(to.GetSize() + 1);
		std::iota(costs.begin(), costs.end(), 0);
		auto cost = costs.data();
		for (idx_t row = 0; row < from.GetSize(); row++) {
			if (row % 64 == 63 && state.HasContext() && state.GetContext().IsInterrupted()) {
				throw InterruptException();
			}
			auto diagonal = cost[0]++;
			for (idx_t column = 0, end = to.GetSize(); column < end; column++) {
				diagonal = std::exchange(cost[column + 1], std::min({cost[column] + 1, cost[column + 1] + 1, diagonal + (rows[row] != columns[column])}));
			}
		}
		return costs.back();
	});
}

static double Compared(const Numbers &, const Numbers &to, const Numbers &, idx_t row) {
	return to[row] < UNNOTICED_BYTES ? 0 : to[row] * sizeof(int64_t);
}

// Moments of a series that the engine's own function makes at a time: it looks at no interrupt, and each in a time zone takes it microseconds.
static constexpr int64_t PIECE_MOMENTS = 20000;

// Each moment of a series is the one before and a step, so that a piece can begin with the last of the piece before.
static void AppendMoments(const scalar_function_t &own, DataChunk &row, ExpressionState &state, Vector &result) {
	auto end = FlatVector::GetData<timestamp_t>(row.data[1])[0];
	auto step = double(Interval::GetMicro(FlatVector::GetData<interval_t>(row.data[2])[0]));
	auto &from = FlatVector::GetData<timestamp_t>(row.data[0])[0];
	for (idx_t known = 0;; known = 1) {
		bool is_last = !Timestamp::IsFinite(from) || !Timestamp::IsFinite(end) || step == 0 || (double(end.value) - double(from.value)) / step <= PIECE_MOMENTS;
		FlatVector::GetData<timestamp_t>(row.data[1])[0] = is_last ? end : timestamp_t(int64_t(double(from.value) + step * (PIECE_MOMENTS - 1)));
		Vector piece(result.GetType(), 1);
		own(row, state, piece);
		auto count = ListVector::GetListSize(piece);
		if (count > known) {
			ListVector::Append(result, ListVector::GetEntry(piece), count, known);
		}
		if (is_last || count <= known) {
			return;
		}
		if (state.HasContext() && state.GetContext().IsInterrupted()) {
			throw InterruptException();
		}
		from = FlatVector::GetData<timestamp_t>(ListVector::GetEntry(piece))[count - 1];
	}
}

static scalar_function_t InPieces(scalar_function_t own) {
	return [own](DataChunk &args, ExpressionState &state, Vector &result) {
		if (BytesOf(args, Ranged) <= PIECE_MOMENTS * sizeof(int64_t)) {
			return own(args, state, result);
		}
		DataChunk row;
		row.Initialize(Allocator::DefaultAllocator(), args.GetTypes(), 1);
		row.SetCardinality(1);
		for (idx_t i = 0, end = args.AllConstant() ? 1 : args.size(); i < end; i++) {
			bool is_null = false;
			for (idx_t column = 0; column < args.ColumnCount(); column++) {
				auto value = args.GetValue(column, i);
				is_null = is_null || value.IsNull();
				row.SetValue(column, 0, value);
			}
			auto offset = ListVector::GetListSize(result);
			if (!is_null) {
				AppendMoments(own, row, state, result);
			}
			FlatVector::GetData<list_entry_t>(result)[i] = {offset, ListVector::GetListSize(result) - offset};
			FlatVector::SetNull(result, i, is_null);
		}
		if (args.AllConstant()) {
			result.SetVectorType(VectorType::CONSTANT_VECTOR);
		}
	};
}

static bool IsText(const LogicalType &type) {
	return type.id() == LogicalTypeId::VARCHAR || type.id() == LogicalTypeId::BLOB;
}

static void Limit(ClientContext &context, const char *schema, const char *name, scalar_function_t for_texts, const std::function<double(DataChunk &)> &bytes) {
	auto entry = Catalog::GetEntry(context, SYSTEM_CATALOG, schema, EntryLookupInfo(CatalogType::SCALAR_FUNCTION_ENTRY, name),
	                               OnEntryNotFound::RETURN_NULL);
	if (!entry || entry->type != CatalogType::SCALAR_FUNCTION_ENTRY) {
		return;
	}
	for (auto &function : entry->Cast<ScalarFunctionCatalogEntry>().functions.functions) {
		auto own = for_texts && IsText(function.arguments[0]) ? for_texts : function.GetFunctionCallback();
		if (function.arguments.size() == 3 && function.arguments[2].id() == LogicalTypeId::INTERVAL) {
			own = InPieces(own);
		}
		function.SetFunctionCallback([own, bytes](DataChunk &args, ExpressionState &state, Vector &result) {
			Admit(state, bytes(args));
			own(args, state, result);
		});
	}
}

static void Limit(ClientContext &context, const char *schema, const char *name, growth_t growth, scalar_function_t for_texts = nullptr) {
	Limit(context, schema, name, std::move(for_texts), [growth](DataChunk &args) { return BytesOf(args, growth); });
}

void LimitGrowth(ClientContext &context) {
	for (auto schema : {DEFAULT_SCHEMA, "pg_catalog"}) {
		Limit(context, schema, "repeat", Repeated, RepeatText);
		Limit(context, schema, "levenshtein", Compared, EditDistance);
		Limit(context, schema, "editdist3", Compared, EditDistance);
		Limit(context, schema, "lpad", Padded);
		Limit(context, schema, "rpad", Padded);
		Limit(context, schema, "range", Ranged);
		Limit(context, schema, "generate_series", Ranged);
		Limit(context, schema, "list_resize", Resized);
		Limit(context, schema, "array_resize", Resized);
		Limit(context, schema, "damerau_levenshtein", nullptr, PairedBytes);
		Limit(context, schema, "printf", nullptr, WidthBytes);
		Limit(context, schema, "format", nullptr, WidthBytes);
		for (auto name : {"string_to_array", "string_split", "str_split", "split"}) {
			Limit(context, schema, name, Parted);
		}
		Limit(context, schema, "replace", nullptr, ReplacedBytes);
		for (auto name : {"||", "concat", "list_concat", "list_cat", "array_concat", "array_cat", "lbx_array_cat"}) {
			Limit(context, schema, name, nullptr, [](DataChunk &args) { return JoinedBytes(args, false); });
		}
		Limit(context, schema, "concat_ws", nullptr, [](DataChunk &args) { return JoinedBytes(args, true); });
	}
}

} // namespace lbx

uint64_t lbx_connection_take_constants(duckdb_connection connection) {
	auto &context = *reinterpret_cast<duckdb::Connection *>(connection)->context;
	return lbx::PlanConstants::Of(context)->bytes.exchange(0);
}

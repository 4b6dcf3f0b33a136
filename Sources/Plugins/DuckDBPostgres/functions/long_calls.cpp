// DuckDB looks for an interrupt between chunks, and one call over 2,048 large values can take minutes. So
//   1. such a chunk is computed a few rows at a time;
//   2. a function whose time is the product of two lengths refuses a row that it could not finish soon;
//   3. each call over texts or nested values is a RunningCall.
#include "long_calls.hpp"
#include "../rewrites/expansion.hpp"
#include "rows.hpp"
#include "running_call.hpp"

#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"
#include "duckdb/catalog/catalog_entry/schema_catalog_entry.hpp"
#include "duckdb/common/vector_operations/vector_operations.hpp"
#include "duckdb/planner/expression/bound_function_expression.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"

namespace duckdb {
// Of the library, which does not ship their header. A character's properties begin with these two.
struct utf8proc_property_struct {
	int16_t category;
	int16_t combining_class;
};
const utf8proc_property_struct *utf8proc_get_property(int32_t point);
long utf8proc_iterate(const unsigned char *text, long length, int32_t *point);
} // namespace duckdb

namespace lbx {

using namespace duckdb;

namespace {

// 1. Slices

constexpr idx_t SLICE_BYTES = 4 << 20;
// Each byte may be read once for each match in its text (text/repeated_searches.cpp).
constexpr idx_t SEARCHED_SLICE_BYTES = 256 << 10;
// What an element of a list counts for.
constexpr idx_t ELEMENT_BYTES = 16;

idx_t BytesOf(const string_t &text) {
	return text.GetSize();
}

idx_t BytesOf(const list_entry_t &list) {
	return list.length * ELEMENT_BYTES;
}

// Of the rows from `begin` to `end`.
template <class T>
idx_t SumBytes(Vector &values, idx_t count, idx_t begin, idx_t end) {
	UnifiedVectorFormat format;
	values.ToUnifiedFormat(count, format);
	auto data = UnifiedVectorFormat::GetData<T>(format);
	if (values.GetVectorType() == VectorType::CONSTANT_VECTOR) {
		return format.validity.RowIsValid(0) ? BytesOf(data[0]) * (end - begin) : 0;
	}
	idx_t sum = 0;
	if (!format.sel->IsSet() && format.validity.AllValid()) {
		for (idx_t row = begin; row < end; row++) {
			sum += BytesOf(data[row]);
		}
		return sum;
	}
	for (idx_t row = begin; row < end; row++) {
		auto place = format.sel->get_index(row);
		sum += format.validity.RowIsValid(place) ? BytesOf(data[place]) : 0;
	}
	return sum;
}

idx_t SumBytes(DataChunk &input, idx_t begin, idx_t end) {
	idx_t sum = 0;
	for (auto &values : input.data) {
		if (values.GetType().InternalType() == PhysicalType::VARCHAR) {
			sum += SumBytes<string_t>(values, input.size(), begin, end);
		} else if (values.GetType().InternalType() == PhysicalType::LIST) {
			sum += SumBytes<list_entry_t>(values, input.size(), begin, end);
		}
	}
	return sum;
}

void RunInSlices(const scalar_function_t &body, idx_t slice_bytes, DataChunk &input, ExpressionState &state,
                 Vector &result) {
	result.SetVectorType(VectorType::FLAT_VECTOR);
	for (idx_t begin = 0, end = 0; begin < input.size(); begin = end) {
		StopIfCancelled(&state);
		for (idx_t bytes = 0; end < input.size() && bytes < slice_bytes; end++) {
			bytes += SumBytes(input, end, end + 1);
		}
		DataChunk slice;
		slice.InitializeEmpty(input.GetTypes());
		slice.Slice(input, SelectionVector(begin, end - begin), end - begin);
		// Its allocator is the one that counts large values.
		DataChunk made;
		made.Initialize(state.GetAllocator(), {result.GetType()});
		body(slice, state, made.data[0]);
		VectorOperations::Copy(made.data[0], result, end - begin, 0, begin);
	}
}

// Numerics are held as bytes too, and have limits of their own.
bool MayBeLarge(const LogicalType &type) {
	return type.id() == LogicalTypeId::VARCHAR || type.id() == LogicalTypeId::LIST || type == LogicalType::BLOB;
}

// 2. Products

// A shorter second text costs a small factor at most.
constexpr idx_t UNLIMITED_BYTES = 1000;

// The product of the lengths of the first two arguments, in bytes; 0 for no limit. Each is about a second at worst.
double ProductMax(const string &name) {
	static const unordered_set<string> searches = {
		"contains",     "instr",     "strpos",      "position",        "replace",      "split_part",
		"string_split", "str_split", "split",       "string_to_array", "~~",           "!~~",
		"~~*",          "!~~*",      "like_escape", "not_like_escape", "ilike_escape", "not_ilike_escape"};
	if (name == "damerau_levenshtein") {
		return 2e8;
	}
	return searches.count(name) || StringUtil::StartsWith(name, "jaro_") ? 2e10 : 0;
}

void CheckProduct(const string &name, double limit, DataChunk &input) {
	Row row(input);
	for (row.row = 0; row.row < input.size(); row.row++) {
		if (!row.IsNull(1) && row.Text(1).size() > UNLIMITED_BYTES && !row.IsNull(0) &&
		    double(row.Text(0).size()) * double(row.Text(1).size()) > limit) {
			Fail("LBX-3006", "54000",
			     StringUtil::Format("the lengths of the texts in %s multiply to more than %llu\nCompare shorter parts.",
			                        name, idx_t(limit)));
		}
	}
}

// DuckDB's sets one bit after the other, up to 2³¹ of them.
void CheckBitCount(DataChunk &input) {
	// PostgreSQL's limit for bit(n).
	static constexpr int32_t BITS_MAX = 83'886'080;
	Row row(input);
	for (row.row = 0; row.row < input.size(); row.row++) {
		if (!row.IsNull(1) && row.Get<int32_t>(1) > BITS_MAX) {
			Fail("LBX-3006", "54000", "a bit string has at most 83886080 bits\nUse bytea.");
		}
	}
}

// A normal form sorts each run of combining marks by exchanging neighbours.
void CheckCombiningMarks(DataChunk &input) {
	static constexpr idx_t MARKS_MAX = 1000;
	Row row(input);
	for (row.row = 0; row.row < input.size(); row.row++) {
		auto text = row.IsNull(0) ? std::string_view() : row.Text(0);
		for (idx_t at = 0, marks = 0; text.size() > MARKS_MAX && at < text.size();) {
			int32_t point = 0;
			at += MaxValue(utf8proc_iterate(const_uchar_ptr_cast(text.data() + at), text.size() - at, &point), 1L);
			marks = point > 0x7F && utf8proc_get_property(point)->combining_class > 0 ? marks + 1 : 0;
			if (marks > MARKS_MAX) {
				Fail("LBX-3006", "54000", "a character has more than 1000 combining marks\nRemove them first.");
			}
		}
	}
}

void LimitCalls(const string &name, idx_t slice_bytes, ScalarFunction &function) {
	auto &types = function.arguments;
	bool normalizes = name == "normalize" || name == "is_normalized" || name == "nfc_normalize";
	if (auto check = name == "bitstring" ? CheckBitCount : normalizes ? CheckCombiningMarks : nullptr) {
		function.SetFunctionCallback(
			[check, body = function.GetFunctionCallback()](DataChunk &input, ExpressionState &state, Vector &result) {
				check(input);
				body(input, state, result);
			});
	}
	if (!function.HasFunctionCallback() || function.HasBindLambdaCallback() ||
	    function.GetStability() == FunctionStability::VOLATILE ||
	    std::none_of(types.begin(), types.end(), MayBeLarge)) {
		return;
	}
	double limit = types.size() >= 2 && types[0] == TEXT && types[1] == TEXT ? ProductMax(name) : 0;
	auto body = function.GetFunctionCallback();
	function.SetFunctionCallback([=](DataChunk &input, ExpressionState &state, Vector &result) {
		auto bytes = SumBytes(input, 0, input.size());
		// The product of two lengths is at most a quarter of their sum's square.
		if (limit > 0 && double(bytes) * double(bytes) / 4 > limit) {
			CheckProduct(name, limit, input);
		}
		bool is_sliced = bytes > slice_bytes && input.size() > 1 && !input.AllConstant();
		return is_sliced ? RunInSlices(body, slice_bytes, input, state, result) : body(input, state, result);
	});
}

// 3. Memory and interrupts

// Volatile functions and those of the C API call Swift, which no exception may pass through.
bool MayAllocateMuch(const ScalarFunction &function) {
	auto may_be_large = [](const LogicalType &type) {
		return type.id() == LogicalTypeId::ANY || type.id() == LogicalTypeId::TEMPLATE || type.IsNested() ||
		       type.InternalType() == PhysicalType::VARCHAR;
	};
	return function.HasFunctionCallback() && !function.function_info &&
	       function.GetStability() != FunctionStability::VOLATILE &&
	       (may_be_large(function.GetReturnType()) || may_be_large(function.varargs) ||
	        std::any_of(function.arguments.begin(), function.arguments.end(), may_be_large));
}

struct WatchedBody {
	void operator()(DataChunk &input, ExpressionState &state, Vector &result) const {
		RunningCall call(state);
		body(input, state, result);
	}

	scalar_function_t body;
};

void Watch(ScalarFunction &function) {
	if (MayAllocateMuch(function) && !function.function.target<WatchedBody>()) {
		function.SetFunctionCallback(WatchedBody{function.GetFunctionCallback()});
	}
}

} // namespace

void LimitLongCalls(ClientContext &context, Catalog &catalog) {
	LimitBignumCasts(context);
	for (auto schema : {DEFAULT_SCHEMA, "pg_catalog"}) {
		catalog.GetSchema(context, schema).Scan(CatalogType::SCALAR_FUNCTION_ENTRY, [](CatalogEntry &entry) {
			if (entry.type != CatalogType::SCALAR_FUNCTION_ENTRY) {
				return;
			}
			for (auto &function : entry.Cast<ScalarFunctionCatalogEntry>().functions.functions) {
				WatchBinding(function);
				// Those of the same names in pg_catalog have PostgreSQL's meaning, and look for interrupts.
				bool repeats_searches =
					entry.ParentSchema().name == DEFAULT_SCHEMA && SearchRepeatedlyHere(entry.name, function);
				LimitCalls(entry.name, repeats_searches ? SEARCHED_SLICE_BYTES : SLICE_BYTES, function);
				Watch(function);
			}
		});
	}
}

void WatchBoundCalls(LogicalOperator &plan) {
	for (auto &child : plan.children) {
		WatchBoundCalls(*child);
	}
	LogicalOperatorVisitor::EnumerateExpressions(plan, [](unique_ptr<Expression> *expression) {
		ExpressionIterator::EnumerateExpression(*expression, [](Expression &part) {
			if (part.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION) {
				Watch(part.Cast<BoundFunctionExpression>().function);
			}
		});
	});
}

} // namespace lbx

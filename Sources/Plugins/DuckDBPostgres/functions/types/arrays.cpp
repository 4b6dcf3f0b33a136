// Arrays and rows: PostgreSQL's text of them, {a,"b c",NULL} and (a,"b c",), wherever a text becomes one, and functions that DuckDB's lists lack.
#include "../binding.hpp"
#include "../../dialect.hpp"
#include "long_lists.hpp"
#include "values.hpp"

#include "duckdb/planner/expression/bound_conjunction_expression.hpp"
#include "duckdb/function/cast/cast_function_set.hpp"
#include "duckdb/function/cast/default_casts.hpp"
#include "duckdb/main/config.hpp"

namespace lbx {

using namespace duckdb;

static string EngineItem(const string &item) {
	string result = "\"";
	for (auto letter : item) {
		result += letter == '"' || letter == '\\' ? string("\\") + letter : string(1, letter);
	}
	return result + '"';
}

// (a,"b c",) as the engine reads structures: {"x": "a", "y": "b c", "z": NULL}.
static string RecordText(std::string_view text, const LogicalType &type) {
	auto &fields = StructType::GetChildTypes(type);
	bool is_named = !StructType::IsUnnamed(type);
	string result;
	idx_t at = text.find('(') + 1;
	for (idx_t place = 0; place < fields.size(); place++, at++) {
		std::optional<string> item;
		for (bool is_quoted = false; at < text.size() && (is_quoted || (text[at] != ',' && text[at] != ')')); at++) {
			item = std::move(item).value_or("");
			bool is_escaped = at + 1 < text.size() && (text[at] == '\\' || (is_quoted && text.substr(at, 2) == "\"\""));
			if (text[at] == '"' && !is_escaped) {
				is_quoted = !is_quoted;
			} else {
				*item += text[at += is_escaped];
			}
		}
		bool is_last = place + 1 == fields.size();
		if (at >= text.size() || text[at] != (is_last ? ')' : ',') || (is_last && text.find_first_not_of(" \t\n\r", at + 1) != string::npos)) {
			Fail(failures::INVALID_VALUE, "22P02", "malformed record literal: \"" + string(text) + "\"\nWrite " + std::to_string(fields.size()) + " fields: (a,b).");
		}
		result += (place ? ", " : "") + (is_named ? EngineItem(fields[place].first) + ": " : "") + (item ? EngineItem(*item) : "NULL");
	}
	return is_named ? "{" + result + "}" : "(" + result + ")";
}

// {a,"b c",{d}} as the engine reads lists: ['a', 'b c', ['d']].
static string ListText(std::string_view text) {
	string result;
	for (idx_t at = 0; at < text.size();) {
		auto letter = text[at];
		if (letter == '{' || letter == '}') {
			result += letter == '{' ? '[' : ']';
			at++;
			continue;
		}
		if (letter == ',' || std::isspace(static_cast<unsigned char>(letter))) {
			result += letter;
			at++;
			continue;
		}
		bool is_quoted = letter == '"';
		string item;
		for (at += is_quoted; at < text.size() && (is_quoted ? text[at] != '"' : !strchr(",}", text[at])); at++) {
			at += text[at] == '\\' && at + 1 < text.size();
			item += text[at];
		}
		at += is_quoted;
		if (!is_quoted) {
			item.erase(item.find_last_not_of(" \t\n\r") + 1);
		}
		if (!is_quoted && StringUtil::CIEquals(item, "null")) {
			result += "NULL";
			continue;
		}
		result += EngineItem(item);
	}
	return result;
}

namespace {

// The engine's own cast of a text in its spelling.
struct ArrayCast final : public BoundCastData {
	explicit ArrayCast(BoundCastInfo inner) : inner(std::move(inner)) {
	}
	unique_ptr<BoundCastData> Copy() const override {
		return make_uniq<ArrayCast>(inner.Copy());
	}
	BoundCastInfo inner;
};

} // namespace

static bool CastArray(Vector &source, Vector &result, idx_t count, CastParameters &parameters) {
	auto &inner = parameters.cast_data->Cast<ArrayCast>().inner;
	Vector read(LogicalType::VARCHAR, count);
	UnaryExecutor::Execute<string_t, string_t>(source, read, count, [&](string_t value) {
		std::string_view text(value.GetData(), value.GetSize());
		auto first = text.find_first_not_of(" \t\n\r");
		if (result.GetType().id() == LogicalTypeId::STRUCT) {
			return first != std::string_view::npos && text[first] == '(' ? StringVector::AddString(read, RecordText(text, result.GetType())) : value;
		}
		// The inner arrays would be taken for texts.
		if (text.substr(0, 2) == "{{" && !ListType::GetChildType(result.GetType()).IsNested()) {
			Fail("LBX-0002", "0A000", "the array has more dimensions than its type\nDeclare them: text[][].");
		}
		// The engine refuses a malformed text as it stands.
		return ArrayDepth(text) > 0 ? StringVector::AddString(read, ListText(text)) : value;
	});
	CastParameters own(parameters, inner.cast_data.get(), parameters.local_state);
	return inner.function(read, result, count, own);
}

static unique_ptr<FunctionLocalState> StartCast(CastLocalStateParameters &parameters) {
	auto &inner = parameters.cast_data->Cast<ArrayCast>().inner;
	CastLocalStateParameters own(parameters, inner.cast_data.get());
	return inner.init_local_state ? inner.init_local_state(own) : nullptr;
}

static BoundCastInfo BindArrayCast(BindCastInput &input, const LogicalType &source, const LogicalType &target) {
	// DuckDB has a meaning of its own for (a, b).
	if (target.id() == LogicalTypeId::STRUCT && !(input.context && DialectState::Of(*input.context)->IsPostgres(*input.context))) {
		return BoundCastInfo(nullptr);
	}
	auto inner = DefaultCasts::GetDefaultCastFunction(input, source, target);
	return BoundCastInfo(CastArray, make_uniq<ArrayCast>(std::move(inner)), StartCast);
}

// How long each dimension is: that of the first element stands for all.
static vector<idx_t> Dimensions(const LogicalType &type, const Values &values, idx_t row) {
	vector<idx_t> lengths;
	auto place = values.unified.sel->get_index(row);
	if (type.id() != LogicalTypeId::LIST || !values.unified.validity.RowIsValid(place)) {
		return lengths;
	}
	auto entry = UnifiedVectorFormat::GetData<list_entry_t>(values.unified)[place];
	if (entry.length > 0) {
		lengths = Dimensions(ListType::GetChildType(type), values.children[0], entry.offset);
		lengths.insert(lengths.begin(), entry.length);
	}
	return lengths;
}

// Subscripts begin with 1; those of int2vector and oidvector, which have names, with 0.
struct Shape {
	vector<idx_t> lengths;
	int32_t first = 1;

	// The length of the dimension that the second argument names.
	std::optional<int32_t> Length(const Row &row) const {
		auto wanted = row.Count() > 1 ? row.Get<int32_t>(1) : 1;
		return wanted >= 1 && static_cast<idx_t>(wanted) <= lengths.size() ? std::optional<int32_t>(lengths[wanted - 1]) : std::nullopt;
	}
};

template <class F>
static ScalarFunction OfShape(const char *name, vector<LogicalType> arguments, const LogicalType &type, F body) {
	return ScalarFunction(name, std::move(arguments), type, [body](DataChunk &input, ExpressionState &, Vector &result) {
		Values values;
		Vector::RecursiveToUnifiedFormat(input.data[0], input.size(), values);
		auto type = input.data[0].GetType();
		int32_t first = type.HasAlias() ? 0 : 1;
		RunRows(input, result, [&](const Row &row) { return body(Shape {Dimensions(type, values, row.row), first}, row); }, false);
	});
}

static void AddShapes(Functions &functions) {
	auto list = LogicalType::LIST(LogicalType::ANY);
	functions.Add(OfShape("lbx_array_length", {list, INT4}, INT4, [](const Shape &shape, const Row &row) { return shape.Length(row); }));
	functions.Add(OfShape("lbx_array_lower", {list, INT4}, INT4, [](const Shape &shape, const Row &row) {
		return shape.Length(row) ? std::optional<int32_t>(shape.first) : std::nullopt;
	}));
	functions.Add(OfShape("lbx_array_upper", {list, INT4}, INT4, [](const Shape &shape, const Row &row) {
		auto length = shape.Length(row);
		return length ? std::optional<int32_t>(shape.first + *length - 1) : std::nullopt;
	}));
	functions.Add(OfShape("lbx_subscripts", {list, INT4}, LogicalType::LIST(INT4), [](const Shape &shape, const Row &row) {
		vector<Value> subscripts;
		for (int32_t i = 0; i < shape.Length(row).value_or(0); i++) {
			subscripts.push_back(Value::INTEGER(shape.first + i));
		}
		return Value::LIST(INT4, std::move(subscripts));
	}));
	functions.Add(OfShape("lbx_array_ndims", {list}, INT4, [](const Shape &shape, const Row &) {
		return shape.lengths.empty() ? std::nullopt : std::optional<int32_t>(shape.lengths.size());
	}));
	functions.Add(OfShape("lbx_cardinality", {list}, INT4, [](const Shape &shape, const Row &) {
		int32_t count = !shape.lengths.empty();
		for (auto length : shape.lengths) {
			count *= length;
		}
		return count;
	}));
	functions.Add(OfShape("lbx_array_dims", {list}, TEXT, [](const Shape &shape, const Row &) {
		string result;
		for (auto length : shape.lengths) {
			result += "[" + std::to_string(shape.first) + ":" + std::to_string(shape.first + static_cast<int64_t>(length) - 1) + "]";
		}
		return result.empty() ? std::nullopt : std::optional<string>(result);
	}));
	functions.Add(Planned("lbx_entries_if_map", 1, [](FunctionBindExpressionInput &input) {
		bool is_map = input.children[0]->return_type.id() == LogicalTypeId::MAP;
		return is_map ? EngineCall(input.context, "map_entries", std::move(input.children))
		              : std::move(input.children[0]);
	}));
	// The engine has macros of these names, which functions cannot replace.
	functions.Macro("array_length(a, d := 1) AS lbx_array_length(a, d)");
	functions.Macro("array_upper(a, d) AS lbx_array_upper(a, d)");
	functions.Macro("array_lower(a, d) AS lbx_array_lower(a, d)");
	functions.Macro("array_ndims(a) AS lbx_array_ndims(a)");
	functions.Macro("cardinality(a) AS lbx_cardinality(lbx_entries_if_map(a))");
	functions.Macro("array_dims(a) AS lbx_array_dims(a)");
	functions.Macro("generate_subscripts(a, d) AS unnest(lbx_subscripts(a, d))");
	functions.Macro("generate_subscripts(a, d) AS TABLE SELECT unnest(lbx_subscripts(a, d)) AS generate_subscripts");
}

// 2. NULL among elements

enum class Found : uint8_t { NO, UNKNOWN, YES };

// Whether one of the answers for the elements is true; unknown beside an unknown one.
static Found AnyOf(const Values &answers, idx_t row) {
	auto place = answers.unified.sel->get_index(row);
	if (!answers.unified.validity.RowIsValid(place)) {
		return Found::UNKNOWN;
	}
	auto entry = UnifiedVectorFormat::GetData<list_entry_t>(answers.unified)[place];
	auto &items = answers.children[0].unified;
	auto found = Found::NO;
	for (idx_t i = 0; i < entry.length; i++) {
		auto item = items.sel->get_index(entry.offset + i);
		if (!items.validity.RowIsValid(item)) {
			found = Found::UNKNOWN;
		} else if (UnifiedVectorFormat::GetData<bool>(items)[item]) {
			return Found::YES;
		}
	}
	return found;
}

// Of a list alone, NULL included.
template <class F>
static ScalarFunction OfList(const char *name, const LogicalType &list, F body) {
	ScalarFunction function(name, {list}, LogicalType::BOOLEAN, [body](DataChunk &input, ExpressionState &, Vector &result) {
		Values values;
		Vector::RecursiveToUnifiedFormat(input.data[0], input.size(), values);
		RunRows(input, result, [&](const Row &row) { return body(values, row.row); }, true);
	});
	function.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	return function;
}

static bool HasNoNulls(const Values &values, idx_t row) {
	auto place = values.unified.sel->get_index(row);
	if (!values.unified.validity.RowIsValid(place)) {
		return true;
	}
	auto entry = UnifiedVectorFormat::GetData<list_entry_t>(values.unified)[place];
	auto &items = values.children[0].unified;
	for (idx_t i = 0; i < entry.length; i++) {
		if (!items.validity.RowIsValid(items.sel->get_index(entry.offset + i))) {
			return false;
		}
	}
	return true;
}

static Bound Flattened(ClientContext &context, Bound array) {
	while (array->return_type.id() == LogicalTypeId::LIST &&
	       ListType::GetChildType(array->return_type).id() == LogicalTypeId::LIST) {
		array = EngineCall(context, "flatten", Arguments(std::move(array)));
	}
	return array;
}

// @>, <@ and && look at elements, whatever the dimensions. The engine would compare the inner arrays.
static void FlattenOperands(FunctionBindExpressionInput &input) {
	for (auto &array : input.children) {
		array = Flattened(input.context, std::move(array));
	}
}

static Bound BindOverlaps(FunctionBindExpressionInput &input) {
	FlattenOperands(input);
	return EngineCall(input.context, "&&", std::move(input.children));
}

// a @> b: NULL in b is in no array. The engine leaves it out.
template <bool IS_LEFT>
static Bound BindContains(FunctionBindExpressionInput &input) {
	FlattenOperands(input);
	if (input.children[IS_LEFT ? 0 : 1]->HasSubquery()) {
		return EngineCall(input.context, IS_LEFT ? "<@" : "@>", std::move(input.children));
	}
	auto known = OwnCall(input.context, "lbx_no_nulls", Arguments(input.children[IS_LEFT ? 0 : 1]->Copy()));
	auto contains = EngineCall(input.context, IS_LEFT ? "<@" : "@>", std::move(input.children));
	return make_uniq<BoundConjunctionExpression>(ExpressionType::CONJUNCTION_AND, std::move(known), std::move(contains));
}

template <bool IS_LEFT>
static void AddContains(Functions &functions) {
	auto list = LogicalType::LIST(LogicalType::TEMPLATE("T"));
	ScalarFunction contains(IS_LEFT ? "<@" : "@>", {list, list}, LogicalType::BOOLEAN, nullptr);
	contains.SetBindExpressionCallback(BindContains<IS_LEFT>);
	functions.Replace(contains);
}

static void AddQuantifiers(Functions &functions) {
	functions.Add(OfList("lbx_any", LogicalType::LIST(LogicalType::BOOLEAN), [](const Values &values, idx_t row) {
		auto found = AnyOf(values, row);
		return found == Found::UNKNOWN ? std::optional<bool>() : found == Found::YES;
	}));
	functions.Add(OfList("lbx_no_nulls", LogicalType::LIST(LogicalType::ANY), HasNoNulls));
	AddContains<false>(functions);
	AddContains<true>(functions);
	auto list = LogicalType::LIST(LogicalType::TEMPLATE("T"));
	ScalarFunction overlaps("&&", {list, list}, LogicalType::BOOLEAN, nullptr);
	overlaps.SetBindExpressionCallback(BindOverlaps);
	functions.Replace(overlaps);
	// x = ANY (a), by the operator between x and an element.
	functions.Macro("lbx_any_equal(x, a) AS CASE WHEN x IS NULL AND len(a) > 0 THEN NULL WHEN list_contains(a, x) THEN true "
	                "WHEN lbx_no_nulls(a) AND a IS NOT NULL THEN false END");
	static const std::pair<const char *, const char *> comparisons[] = {{"other", "<>"}, {"above", "<"}, {"below", ">"}, {"from", "<="}, {"to", ">="}};
	for (auto &comparison : comparisons) {
		functions.Macro(string("lbx_any_") + comparison.first + "(x, a) AS lbx_any(list_transform(a, lambda e: x " + comparison.second + " e))");
	}
}

// Of the first array at each depth; all others there must have the same.
static bool HasLengths(const Values &values, idx_t row, idx_t depth, vector<idx_t> &lengths) {
	const auto place = values.unified.sel->get_index(row);
	if (values.logical_type.id() != LogicalTypeId::LIST || !values.unified.validity.RowIsValid(place)) {
		return true;
	}
	const auto entry = UnifiedVectorFormat::GetData<list_entry_t>(values.unified)[place];
	if (lengths.size() == depth) {
		lengths.push_back(entry.length);
	}
	bool are_equal = lengths[depth] == entry.length;
	for (idx_t i = 0; are_equal && i < entry.length; i++) {
		are_equal = HasLengths(values.children[0], entry.offset + i, depth + 1, lengths);
	}
	return are_equal;
}

static void RequireArrays(DataChunk &input, ExpressionState &, Vector &result) {
	Values values;
	Vector::RecursiveToUnifiedFormat(input.data[0], input.size(), values);
	for (idx_t row = 0; row < input.size(); row++) {
		if (!HasNoNulls(values, row)) {
			Fail(failures::INVALID_VALUE, "22004",
			     "cannot accumulate null arrays\nAdd FILTER (WHERE … IS NOT NULL), or use json_agg.");
		}
		if (vector<idx_t> lengths; !HasLengths(values, row, 0, lengths)) {
			Fail(failures::INVALID_VALUE, "2202E",
			     "cannot accumulate arrays of different dimensionality\nUse json_agg, or unnest the arrays first.");
		}
	}
	result.Reference(input.data[0]);
}

// The result of array_agg. An array of arrays has no text or binary form in which one of them is NULL,
// or longer than another.
static Bound BindAccumulated(FunctionBindExpressionInput &input) {
	auto &type = input.children[0]->return_type;
	bool has_arrays = type.id() == LogicalTypeId::LIST && ListType::GetChildType(type).id() == LogicalTypeId::LIST;
	return has_arrays ? OwnCall(input.context, "lbx_whole_arrays", std::move(input.children))
	                  : std::move(input.children[0]);
}

// What a cast to varchar(n)[] makes of an array of texts. The length is a constant.
static void CutElements(DataChunk &input, ExpressionState &, Vector &result) {
	const auto length = input.data[1].GetValue(0).GetValue<int32_t>();
	VectorOperations::Copy(input.data[0], result, input.size(), 0, 0);
	Vector *elements = &result;
	idx_t count = 0;
	while (elements->GetType().id() == LogicalTypeId::LIST) {
		count = ListVector::GetListSize(*elements);
		elements = &ListVector::GetEntry(*elements);
	}
	auto texts = FlatVector::GetData<string_t>(*elements);
	for (idx_t i = 0; i < count; i++) {
		if (!FlatVector::IsNull(*elements, i) && texts[i].GetSize() > idx_t(length)) {
			const std::string_view text(texts[i].GetData(), texts[i].GetSize());
			texts[i] = string_t(text.data(), uint32_t(ByteOf(text, length)));
		}
	}
	if (input.AllConstant()) {
		result.SetVectorType(VectorType::CONSTANT_VECTOR);
	}
}

static void AddCuts(Functions &functions) {
	static constexpr idx_t DIMENSIONS_MAX = 6;
	LogicalType type = TEXT;
	for (idx_t i = 0; i < DIMENSIONS_MAX; i++) {
		type = LogicalType::LIST(type);
		functions.Add(ScalarFunction("lbx_cut_elements", {type, INT4}, type, CutElements));
	}
}

void AddArrays(ClientContext &context, Functions &functions) {
	AddQuantifiers(functions);
	AddCuts(functions);
	functions.Add(Planned("lbx_accumulated", 1, BindAccumulated));
	auto checked = PortableMarker("lbx_whole_arrays");
	checked.SetFunctionCallback(RequireArrays);
	functions.Add(checked);
	auto &casts = DBConfig::GetConfig(context).GetCastFunctions();
	casts.RegisterCastFunction(LogicalType::VARCHAR, LogicalType::LIST(LogicalType::ANY), BindArrayCast, -1);
	casts.RegisterCastFunction(LogicalType::VARCHAR, LogicalType::STRUCT({{"any", LogicalType::ANY}}), BindArrayCast, -1);
	AddShapes(functions);
	functions.Add(Planned("lbx_array", 1, [](FunctionBindExpressionInput &input) {
		if (input.children[0]->return_type.id() != LogicalTypeId::LIST) {
			Fail(failures::INVALID_OPTION, "42804", "VARIADIC argument must be an array\nCast it to one, or leave VARIADIC out.");
		}
		return std::move(input.children[0]);
	}));
	functions.Add(Planned("lbx_flat", 1, [](FunctionBindExpressionInput &input) {
		return Flattened(input.context, std::move(input.children[0]));
	}));
	functions.Macro("array_positions(a, e) AS list_filter(generate_series(1, len(a)), lambda i: a[i] IS NOT DISTINCT FROM e)::INTEGER[]");
	functions.Macro("lbx_position_from(a, e, start) AS (list_position(a[greatest(start, 1):], e) + greatest(start, 1) - 1)::INTEGER");
	functions.Macro("lbx_num_nonnulls(a) AS list_count(a)::INTEGER");
	functions.Macro("lbx_num_nulls(a) AS (len(a) - list_count(a))::INTEGER");
	functions.Macro("array_replace(a, x, y) AS list_transform(a, lambda e: CASE WHEN e IS NOT DISTINCT FROM x THEN y ELSE e END)");
	functions.Macro("array_to_string(a, d) AS lbx_joined(a, d, NULL), (a, d, n) AS lbx_joined(a, d, n)");
	functions.Macro("lbx_at_least_one(a) AS CASE WHEN len(a) > 0 THEN a ELSE [NULL] END");
	functions.Macro("array_fill(v, d) AS CASE WHEN d[1] IS NULL AND len(d) IS DISTINCT FROM 0 THEN "
	                "error('LBX-2001/22004: the dimensions of array_fill cannot be null') "
	                "WHEN len(d) > 1 THEN error('LBX-0002/0A000: array_fill makes arrays of one dimension') ELSE "
	                "list_transform(generate_series(1, d[1]), lambda i: v) END");
	functions.Macro("array_cat(a, b) AS CASE WHEN a IS NOT NULL OR b IS NOT NULL THEN list_concat(a, b) END");
	functions.Macro("trim_array(a, n) AS CASE WHEN n NOT BETWEEN 0 AND len(a) AND a IS NOT NULL THEN error('LBX-2001/2202E: the array has not so many elements to trim') "
	                "ELSE a[1:len(a) - n] END");
}

} // namespace lbx

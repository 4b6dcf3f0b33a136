// Fields of a dataset's structs become columns of its scan, and all spellings of a path become one call:
//
//   console.family    console['family']    console ->> 'family'          (console).family
//   map_keys(labels)    [f.label FOR f IN facts]                         (labels).key    (facts).label
//   goods[1].name                                                        lbx_element((goods).name, 1)
//   labels['a']    map_extract(labels, 'a')[1]    labels ->> 'a'         lbx_entry((labels).key, 'a', (labels).value)
//   list_filter(facts, lambda f: f.label = 'a')[1].n                     lbx_entry((facts).label, 'a', (facts).n)
//   [f.n FOR f IN facts IF f.label = 'a'][1]                             the same
//   amounts[list_position(names, 'a')]                                   lbx_entry(names, 'a', amounts)
//   map_contains(labels, 'a')    list_contains(map_keys(labels), 'a')    lbx_matches((labels).key, 'a') > 0
#include "Plugins/AccelerationBasics/plan/term_paths.hpp"
#include "Plugins/DuckDBScan/subcolumns.hpp"
#include "Plugins/DuckDBPostgres/passes/row_policies.hpp"
#include "stored_fields.hpp"

#include "duckdb/function/lambda_functions.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

enum class Spelling {
	OTHER,
	ELEMENT,
	MAP_VALUE,
	MAP_LIST,
	KEYS,
	VALUES,
	CONTAINS,
	POSITION,
	LENGTH,
	MAP_SIZE,
	FILTER,
	TRANSFORM,
	JSON_TEXT
};

Spelling SpellingOf(const Expression &expression) {
	static const std::pair<Spelling, std::vector<std::string_view>> names[] = {
		{Spelling::ELEMENT, {"array_extract", "list_extract", "list_element"}},
		{Spelling::MAP_VALUE, {"map_extract_value"}},
		{Spelling::MAP_LIST, {"map_extract", "element_at"}},
		{Spelling::KEYS, {"map_keys"}},
		{Spelling::VALUES, {"map_values"}},
		{Spelling::CONTAINS, {"map_contains", "contains", "list_contains", "array_contains", "list_has", "array_has"}},
		{Spelling::POSITION, {"list_position", "list_indexof"}},
		{Spelling::LENGTH, {"len", "length", "array_length"}},
		{Spelling::MAP_SIZE, {"cardinality"}},
		{Spelling::FILTER, {"list_filter", "array_filter", "filter"}},
		{Spelling::TRANSFORM, {"list_transform", "array_transform", "list_apply", "array_apply", "apply"}},
		{Spelling::JSON_TEXT, {"`->>", "->>", "json_extract_string"}},
	};
	auto &name = FunctionName(expression);
	for (auto &[spelling, own] : names) {
		if (std::count(own.begin(), own.end(), name) && !expression.Cast<BoundFunctionExpression>().children.empty()) {
			return spelling;
		}
	}
	return Spelling::OTHER;
}

// The body of a lambda whose only parameter is the element.
const Expression *BodyOf(const Expression &call) {
	auto body = LambdaOf(call);
	return body && !call.Cast<BoundFunctionExpression>().bind_info->Cast<ListLambdaBindData>().has_index ? body
	                                                                                                     : nullptr;
}

// The body of a call with this spelling that captures nothing.
const Expression *PlainBodyOf(Expression &call, Spelling spelling) {
	return SpellingOf(call) == spelling && ArgumentsOf(call).size() == 1 ? BodyOf(call) : nullptr;
}

// Of a body that only takes fields from its parameter: those of `value`.
Bound SameFieldsOf(const Expression &body, Bound value) {
	auto copy = body.Copy();
	auto place = &copy;
	while (!IsElement(**place)) {
		place = &ArgumentsOf(**place)[0];
	}
	*place = std::move(value);
	return copy;
}

// A list's elements that pass a condition, and what is computed from each. Both are bodies of lambdas.
struct SelectedElements {
	Expression *list;
	const Expression *condition, *result;
};

// Of list_filter, of list_transform over that, and of a comprehension. The parser writes the last as both of those
// around a list_transform that packs the condition and the result into a struct.
std::optional<SelectedElements> SelectedElementsOf(Expression &call) {
	auto result = PlainBodyOf(call, Spelling::TRANSFORM);
	auto &filter = result ? *ArgumentsOf(call)[0] : call;
	auto condition = PlainBodyOf(filter, Spelling::FILTER);
	if (!condition) {
		return {};
	}
	auto &list = *ArgumentsOf(filter)[0];
	auto pack = PlainBodyOf(list, Spelling::TRANSFORM);
	if (!pack || !result || FunctionName(*pack) != "struct_pack") {
		return SelectedElements{&list, condition, result};
	}
	vector<idx_t> tested, taken;
	if (!IsElement(WithoutFields(*condition, tested)) || !IsElement(WithoutFields(*result, taken)) ||
	    tested.size() != 1 || taken.size() != 1) {
		return {};
	}
	auto &parts = pack->Cast<BoundFunctionExpression>().children;
	return SelectedElements{ArgumentsOf(list)[0].get(), parts[tested[0]].get(), parts[taken[0]].get()};
}

// Puts the parameter in the place of each of its fields, and notes those. Returns false if the whole is read.
bool TakeFieldsOfParameter(Bound &body, std::set<idx_t> &fields) {
	if (auto field = ExtractedField(*body); field.IsValid() && IsElement(*ArgumentsOf(*body)[0])) {
		fields.insert(field.GetIndex());
		body = make_uniq<BoundReferenceExpression>(body->return_type, 0);
		return true;
	}
	bool reads_fields = !IsElement(*body);
	ExpressionIterator::EnumerateChildren(*body,
	                                      [&](Bound &part) { reads_fields &= TakeFieldsOfParameter(part, fields); });
	return reads_fields;
}

// Each method gives null where it has no better form.
class PathRewriter {
public:
	explicit PathRewriter(Fields &stored) : context(stored.context), stored(stored) {}

	void Visit(Bound &expression) {
		ExpressionIterator::EnumerateChildren(*expression, [&](Bound &part) { Visit(part); });
		if (auto path = FunctionName(*expression).empty() ? nullptr : Rewritten(*expression)) {
			expression = CastTo(context, std::move(path), expression->return_type);
			has_changed = true;
		}
	}

	bool has_changed = false;

private:
	static constexpr idx_t KEY = 0, VALUE = 1;

	bool IsStored(Expression &value, LogicalTypeId type) const {
		return value.return_type.id() == type && stored.IsStored(value);
	}
	Bound Field(Expression &value, idx_t field) { return stored.Field(value, field); }
	template <class... T>
	Bound Call(const char *name, T... arguments) const {
		return stored.Call(name, Arguments(std::move(arguments)...));
	}

	Bound Rewritten(Expression &call) {
		auto &arguments = ArgumentsOf(call);
		if (auto field = ExtractedField(call); field.IsValid()) {
			return IsStored(*arguments[0], LogicalTypeId::STRUCT) ? Field(*arguments[0], field.GetIndex()) : nullptr;
		}
		switch (auto spelling = SpellingOf(call)) {
		case Spelling::KEYS:
		case Spelling::VALUES:
			return IsStored(*arguments[0], LogicalTypeId::MAP)
			           ? Field(*arguments[0], spelling == Spelling::KEYS ? KEY : VALUE)
			           : nullptr;
		case Spelling::MAP_VALUE:
			return MapValue(*arguments[0], *arguments.back());
		case Spelling::ELEMENT:
			return Element(*arguments[0], *arguments.back());
		case Spelling::CONTAINS: {
			auto labels = Labels(*arguments[0], *arguments.back());
			return labels.empty() ? nullptr : IsPositive(stored.Call(MATCHES_FUNCTION, std::move(labels)));
		}
		case Spelling::LENGTH:
			return arguments.size() == 1 ? Length(*arguments[0]) : nullptr;
		case Spelling::MAP_SIZE:
			return IsStored(*arguments[0], LogicalTypeId::MAP) ? Call("len", Field(*arguments[0], KEY)) : nullptr;
		case Spelling::TRANSFORM:
			return Narrowed(call);
		case Spelling::JSON_TEXT:
			return JsonText(*arguments[0], *arguments.back());
		default:
			return nullptr;
		}
	}

	// The first two arguments of a path that searches a list or the keys of a map, or none.
	vector<Bound> Labels(Expression &searched, const Expression &wanted) {
		auto label = LabelOf(wanted);
		bool is_map = searched.return_type.id() == LogicalTypeId::MAP;
		if (!label || !IsStored(searched, is_map ? LogicalTypeId::MAP : LogicalTypeId::LIST)) {
			return {};
		}
		auto &type = is_map ? MapType::KeyType(searched.return_type) : ListType::GetChildType(searched.return_type);
		if (type != label->type() || !EqualsByBytes(type)) {
			return {};
		}
		return Arguments(is_map ? Field(searched, KEY) : searched.Copy(), Literal(*label));
	}

	// The same for elements that are selected by a label.
	vector<Bound> LabelsOf(const std::optional<SelectedElements> &selected) {
		auto test = selected ? LabelTestOf(*selected->condition) : std::nullopt;
		if (!test || !IsStored(*selected->list, LogicalTypeId::LIST)) {
			return {};
		}
		auto labels = TransformElements(context, selected->list->Copy(), test->first->Copy());
		Visit(labels);
		return Arguments(std::move(labels), Literal(test->second));
	}

	Bound Entry(vector<Bound> &labels, Bound values) const {
		return Call(ENTRY_FUNCTION, std::move(labels[0]), std::move(labels[1]), std::move(values));
	}

	Bound MapValue(Expression &map, const Expression &key) {
		auto labels = map.return_type.id() == LogicalTypeId::MAP ? Labels(map, key) : vector<Bound>();
		return labels.empty() ? nullptr : Entry(labels, Field(map, VALUE));
	}

	// PostgreSQL's dialect keeps a position from counting backwards, and one that was searched for never does.
	static Expression &WithoutLowerBound(Expression &position) {
		if (FunctionName(position) == "greatest" && ArgumentsOf(position).size() == 2 &&
		    LabelOf(*ArgumentsOf(position)[1]) == Value::BIGINT(0)) {
			return WithoutLowerBound(*ArgumentsOf(position)[0]);
		}
		return const_cast<Expression &>(WithoutIntegerWidening(position));
	}

	Bound Element(Expression &list, Expression &position) {
		auto number = position.return_type == LogicalType::BIGINT ? LabelOf(position) : std::nullopt;
		if (IsStored(list, LogicalTypeId::LIST) && !list.return_type.HasAlias()) {
			if (number) {
				return Call(ELEMENT_FUNCTION, list.Copy(), Literal(*number));
			}
			auto &search = WithoutLowerBound(position);
			auto labels = SpellingOf(search) == Spelling::POSITION
			                  ? Labels(*ArgumentsOf(search)[0], *ArgumentsOf(search)[1])
			                  : vector<Bound>();
			return labels.empty() ? nullptr : Entry(labels, list.Copy());
		}
		if (number != Value::BIGINT(1)) {
			return nullptr;
		}
		if (SpellingOf(list) == Spelling::MAP_LIST) {
			return MapValue(*ArgumentsOf(list)[0], *ArgumentsOf(list).back());
		}
		auto selected = SelectedElementsOf(list);
		vector<idx_t> fields;
		if (!selected || (selected->result && !IsElement(WithoutFields(*selected->result, fields)))) {
			return nullptr;
		}
		auto labels = LabelsOf(selected);
		auto entry = labels.empty() ? nullptr : Entry(labels, selected->list->Copy());
		if (entry && selected->result) {
			Visit(entry = SameFieldsOf(*selected->result, std::move(entry)));
		}
		return entry;
	}

	Bound Length(Expression &list) {
		auto selected = SpellingOf(list) == Spelling::FILTER ? SelectedElementsOf(list) : std::nullopt;
		if (auto labels = LabelsOf(selected); !labels.empty()) {
			return stored.Call(MATCHES_FUNCTION, std::move(labels));
		}
		bool has_fields = IsStored(list, LogicalTypeId::LIST) && !FieldsOf(list.return_type).empty();
		return has_fields ? Call("len", stored.FirstLeaf(list)) : nullptr;
	}

	// A lambda that reads one field of each element runs over the list of that field.
	Bound Narrowed(Expression &call) {
		auto &arguments = ArgumentsOf(call);
		auto body = BodyOf(call) && IsStored(*arguments[0], LogicalTypeId::LIST) ? BodyOf(call)->Copy() : nullptr;
		std::set<idx_t> fields;
		if (!body || !TakeFieldsOfParameter(body, fields) || fields.size() != 1) {
			return nullptr;
		}
		auto list = Field(*arguments[0], *fields.begin());
		arguments.erase(arguments.begin());
		auto narrowed = TransformElements(context, std::move(list), std::move(body), std::move(arguments));
		Visit(narrowed);
		return narrowed;
	}

	// The binder casts a struct or a map to JSON for it. Only a text comes back from there as it was.
	Bound JsonText(Expression &document, const Expression &key) {
		auto label = key.return_type.id() == LogicalTypeId::VARCHAR ? LabelOf(key) : std::nullopt;
		auto name = label ? StringValue::Get(*label) : "";
		// DuckDB's dialect takes some keys for paths.
		bool is_plain_key = !name.empty() && name[0] != '/' && name.find_first_of("$*\"\\") == string::npos;
		if (!is_plain_key || document.GetExpressionClass() != ExpressionClass::BOUND_CAST ||
		    !document.return_type.IsJSONType()) {
			return nullptr;
		}
		auto &value = *document.Cast<BoundCastExpression>().child;
		if (value.return_type == LogicalType::MAP(LogicalType::VARCHAR, LogicalType::VARCHAR)) {
			return MapValue(value, key);
		}
		auto fields = FieldsOf(value.return_type);
		auto found = std::find(fields.begin(), fields.end(), std::pair(name, LogicalType(LogicalType::VARCHAR)));
		return found != fields.end() && IsStored(value, LogicalTypeId::STRUCT) ? Field(value, found - fields.begin())
		                                                                       : nullptr;
	}

	ClientContext &context;
	Fields &stored;
};

// `may_widen`: whoever reads the operator does not mind further columns.
void RewritePaths(RuleContext &context, StoredFields &stored, LogicalOperator &op, bool may_widen) {
	may_widen = !ReadsByPosition(op) &&
	            (may_widen || op.type == Op::LOGICAL_PROJECTION || op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY);
	for (idx_t side = 0; side < op.children.size(); side++) {
		RewritePaths(context, stored, *op.children[side],
		             may_widen && (side == 0 || op.type != Op::LOGICAL_DEPENDENT_JOIN));
	}
	if (may_widen) {
		ReaderFields fields(stored, op);
		PathRewriter rewriter(fields);
		LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *expression) { rewriter.Visit(*expression); });
		if (rewriter.has_changed) {
			context.Applied();
		}
	}
}

bool ScansNestedColumn(LogicalOperator &op) {
	if (!ScanOf(op) || !ScanOf(op)->entry->relation.snapshot) {
		return false;
	}
	auto &scan = op.Cast<LogicalGet>();
	auto &ids = scan.GetColumnIds();
	return std::any_of(ids.begin(), ids.end(), [&](auto &id) { return scan.GetColumnType(id).IsNested(); });
}

bool ReadTermPaths(ClientContext &context, const Snapshot &rows, idx_t table, Bound &term) {
	auto is_nested = [](const Expression &part) { return ColumnOf(part) && part.return_type.IsNested(); };
	if (rows.sharding || rows.IsOfTable() || !AnyPart(*term, is_nested)) {
		return false;
	}
	SnapshotFields fields(context, rows, table);
	PathRewriter rewriter(fields);
	rewriter.Visit(term);
	return rewriter.has_changed;
}

const bool are_term_paths_linked = (read_term_paths = ReadTermPaths);

} // namespace

void ReadNestedPaths(RuleContext &context) {
	// Under a policy the dialect's passes have marked what can fail, and some of those marks are on the calls.
	bool is_marked = context.optimizer && HasAnyRowPolicy(context.context);
	if (is_marked || !AnyOperator(*context.root, ScansNestedColumn) || ReadsShards(context)) {
		return;
	}
	StoredFields stored(context);
	RewritePaths(context, stored, *context.root, false);
	stored.DropUnreadUnnests();
}

} // namespace lbx

#include "list_paths.hpp"

#include "duckdb/common/vector_operations/vector_operations.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// The lists of a vector, of which a NULL one is nothing.
class ListReader {
public:
	ListReader(Vector &lists, idx_t count) { lists.ToUnifiedFormat(count, format); }

	const list_entry_t *At(idx_t row) const {
		auto index = format.sel->get_index(row);
		return format.validity.RowIsValid(index) ? UnifiedVectorFormat::GetData<list_entry_t>(format) + index : nullptr;
	}

private:
	UnifiedVectorFormat format;
};

std::vector<idx_t> PlacesInLists(ListPath::Kind kind, DataChunk &input) {
	std::vector<idx_t> places(input.size(), ListPath::NONE);
	auto selector = input.size() > 0 ? input.GetValue(1, 0) : Value();
	if (selector.IsNull()) {
		return places;
	}
	auto &vector = input.data[0];
	ListReader lists(vector, input.size());
	bool is_by_label = kind != ListPath::ELEMENT;
	auto are_equal = is_by_label
	                     ? CompareLabels(ListVector::GetEntry(vector), ListVector::GetListSize(vector), selector)
	                     : std::vector<uint8_t>();
	auto position = is_by_label ? 0 : BigIntValue::Get(selector);
	for (idx_t row = 0; row < input.size(); row++) {
		if (auto list = lists.At(row)) {
			places[row] = is_by_label ? ListPath::Search(kind, *list, [&](idx_t element) { return are_equal[element]; })
			                          : ListPath::Position(position, list->length);
		}
	}
	return places;
}

void CopyElements(Vector &values, std::vector<idx_t> &places, Vector &result) {
	ListReader lists(values, places.size());
	SelectionVector elements(MaxValue<idx_t>(places.size(), 1));
	optional_idx any;
	for (idx_t row = 0; row < places.size(); row++) {
		auto list = lists.At(row);
		places[row] = list && places[row] < list->length ? list->offset + places[row] : ListPath::NONE;
		any = places[row] == ListPath::NONE ? any : places[row];
	}
	if (!any.IsValid()) {
		return;
	}
	for (idx_t row = 0; row < places.size(); row++) {
		elements.set_index(row, places[row] == ListPath::NONE ? any.GetIndex() : places[row]);
	}
	auto &all = ListVector::GetEntry(values);
	all.Flatten(ListVector::GetListSize(values));
	VectorOperations::Copy(all, result, elements, places.size(), 0, 0);
}

template <ListPath::Kind KIND>
void RunPath(DataChunk &input, ExpressionState &, Vector &result) {
	auto places = PlacesInLists(KIND, input);
	if (KIND == ListPath::MATCHES) {
		std::copy(places.begin(), places.end(), FlatVector::GetData<int64_t>(result));
	} else {
		CopyElements(input.data[KIND == ListPath::ENTRY ? 2 : 0], places, result);
	}
	for (idx_t row = 0; row < places.size(); row++) {
		if (places[row] == ListPath::NONE) {
			FlatVector::SetNull(result, row, true);
		}
	}
	if (input.AllConstant()) {
		result.SetVectorType(VectorType::CONSTANT_VECTOR);
	}
}

// They are in the catalog so that rollups and copies of plans find them, and so any statement can call them.
template <ListPath::Kind KIND>
unique_ptr<FunctionData> BindPath(ClientContext &, ScalarFunction &function, vector<Bound> &arguments) {
	const LogicalType &list = arguments[0]->return_type,
					  &values = arguments[KIND == ListPath::ENTRY ? 2 : 0]->return_type;
	if (list.id() != LogicalTypeId::LIST || values.id() != LogicalTypeId::LIST || !arguments[1]->IsFoldable() ||
	    (KIND != ListPath::ELEMENT && !EqualsByBytes(ListType::GetChildType(list)))) {
		throw BinderException("%s takes lists, and a constant position or label", function.name);
	}
	function.arguments[1] = KIND == ListPath::ELEMENT ? LogicalType::BIGINT : ListType::GetChildType(list);
	function.SetReturnType(KIND == ListPath::MATCHES ? LogicalType::BIGINT : ListType::GetChildType(values));
	return nullptr;
}

template <ListPath::Kind KIND>
ScalarFunction PathFunction(const char *name) {
	vector<LogicalType> arguments(KIND == ListPath::ENTRY ? 3 : 2, LogicalType::ANY);
	ScalarFunction function(name, std::move(arguments), LogicalType::ANY, RunPath<KIND>, BindPath<KIND>);
	function.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	return function;
}

void RunSingle(DataChunk &input, ExpressionState &, Vector &result) {
	UnifiedVectorFormat counts;
	input.data[0].ToUnifiedFormat(input.size(), counts);
	for (idx_t row = 0; row < input.size(); row++) {
		auto index = counts.sel->get_index(row);
		if (counts.validity.RowIsValid(index) && UnifiedVectorFormat::GetData<int64_t>(counts)[index] > 1) {
			// The error's code is found by these words of DuckDB's own.
			throw InvalidInputException("More than one row returned by a subquery used as an expression - scalar "
			                            "subqueries can only return a single row.");
		}
	}
	result.Reference(input.data[1]);
}

ScalarFunction SingleFunction() {
	ScalarFunction function(SINGLE_FUNCTION, {LogicalType::BIGINT, LogicalType::ANY}, LogicalType::ANY, RunSingle);
	function.SetBindCallback(
		[](ClientContext &, ScalarFunction &bound, vector<Bound> &arguments) -> unique_ptr<FunctionData> {
			if (arguments[1]->return_type.id() == LogicalTypeId::UNKNOWN) {
				throw ParameterNotResolvedException();
			}
			bound.SetReturnType(arguments[1]->return_type);
			return nullptr;
		});
	function.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	function.SetFallible();
	return function;
}

} // namespace

vector<ScalarFunction> ListPathFunctions() {
	return {PathFunction<ListPath::ELEMENT>(ELEMENT_FUNCTION), PathFunction<ListPath::ENTRY>(ENTRY_FUNCTION),
	        PathFunction<ListPath::MATCHES>(MATCHES_FUNCTION), SingleFunction()};
}

bool IsPathCall(const Expression &expression) {
	auto &name = FunctionName(expression);
	return name == ELEMENT_FUNCTION || name == ENTRY_FUNCTION || name == MATCHES_FUNCTION;
}

std::optional<ListPath> StoredPathOf(const Expression &expression) {
	if (!IsPathCall(expression) || expression.return_type.IsNested()) {
		return {};
	}
	auto &name = FunctionName(expression);
	auto kind = name == ELEMENT_FUNCTION ? ListPath::ELEMENT
	            : name == ENTRY_FUNCTION ? ListPath::ENTRY
	                                     : ListPath::MATCHES;
	auto &arguments = expression.Cast<BoundFunctionExpression>().children;
	auto list = ColumnOf(*arguments[0]), values = ColumnOf(*arguments[kind == ListPath::ENTRY ? 2 : 0]);
	auto selector = ConstantOf(*arguments[1]);
	if (!list || !values || !selector || selector->IsNull()) {
		return {};
	}
	return ListPath{kind, *selector, list->binding.column_index, values->binding.column_index};
}

void ReplaceInputs(Bound &expression, const std::function<Bound(const Expression &)> &replace) {
	if (auto other = ColumnOf(*expression) || StoredPathOf(*expression) ? replace(*expression) : nullptr) {
		expression = std::move(other);
	} else {
		ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { ReplaceInputs(child, replace); });
	}
}

} // namespace lbx

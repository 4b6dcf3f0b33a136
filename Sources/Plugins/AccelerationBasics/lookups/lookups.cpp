#include "lookups.hpp"
#include "../changes/row_sets.hpp"
#include "../plan/slot_values.hpp"
#include "join_index.hpp"
#include "calendar_steps.hpp"
#include "row_evaluator.hpp"

namespace lbx {
using namespace duckdb;

namespace {

struct LookupState final : FunctionLocalState {
	shared_ptr<JoinIndex> index;
	// The strings of a result point into it.
	shared_ptr<Snapshot> rows;
	optional_idx column;
	bool numbers_key;
	// The dimension's conditions, where its index lacks them.
	std::deque<RowEvaluator> filters;
};

// Before any column is fetched, so a partner that a row policy hides is no partner to any expression.
void DropRejectedPartners(std::deque<RowEvaluator> &filters, uint32_t *places, idx_t count) {
	uint32_t found[STANDARD_VECTOR_SIZE];
	sel_t rows[STANDARD_VECTOR_SIZE];
	idx_t left = 0;
	for (idx_t row = 0; row < count; row++) {
		std::tie(found[left], rows[left]) = std::tuple(std::exchange(places[row], JoinIndex::NO_PLACE), row);
		left += found[left] != JoinIndex::NO_PLACE;
	}
	for (auto &filter : filters) {
		left = left > 0 ? filter.SelectPlaces(found, rows, left) : 0;
	}
	for (idx_t i = 0; i < left; i++) {
		places[rows[i]] = found[i];
	}
}

void LookUp(DataChunk &arguments, ExpressionState &state, Vector &result) {
	auto &own = ExecuteFunctionState::GetFunctionState(state)->Cast<LookupState>();
	uint32_t places[STANDARD_VECTOR_SIZE];
	own.numbers_key ? own.index->FindKeys(arguments, places) : own.index->Find(arguments, places);
	if (!own.filters.empty()) {
		DropRejectedPartners(own.filters, places, arguments.size());
	}
	result.SetVectorType(VectorType::FLAT_VECTOR);
	FlatVector::Validity(result).Reset();
	if (own.numbers_key) {
		for (idx_t row = 0; row < arguments.size(); row++) {
			FlatVector::GetData<int32_t>(result)[row] = places[row];
			FlatVector::Validity(result).Set(row, places[row] != JoinIndex::NO_PLACE);
		}
	} else if (own.column.IsValid()) {
		FetchRows(*own.rows, own.column.GetIndex(), places, arguments.size(), result);
	} else {
		std::transform(places, places + arguments.size(), FlatVector::GetData<bool>(result),
		               [](uint32_t place) { return place != JoinIndex::NO_PLACE; });
	}
	if (arguments.AllConstant()) {
		result.SetVectorType(VectorType::CONSTANT_VECTOR);
	}
}

unique_ptr<FunctionLocalState> StartLookup(ExpressionState &state, const BoundFunctionExpression &,
                                           FunctionData *data) {
	auto &lookup = data->Cast<Lookup>();
	auto local = make_uniq<LookupState>();
	local->rows = lookup.dimension->Rows();
	std::tie(local->column, local->numbers_key) = std::tie(lookup.column, lookup.numbers_key);
	// It was usable when the plan was made, but the memory limit may have been lowered since.
	if (!(local->index = JoinIndex::Of(state.GetContext(), *lookup.dimension))) {
		throw BinderException("lbx:replan the join with \"%s\" has no index", lookup.dimension->relation);
	}
	for (idx_t i = 0; lookup.dimension->shares_index && i < lookup.dimension->conditions.size(); i++) {
		local->filters.emplace_back(state.GetContext(), *local->rows,
		                            Dimension::Conditions{lookup.dimension->conditions[i].get()});
	}
	return std::move(local);
}

template <class T>
void Scatter(Vector &values, const sel_t *targets, idx_t count, Vector &result) {
	auto from = reinterpret_cast<const T *>(FlatVector::GetData(values));
	auto to = reinterpret_cast<T *>(FlatVector::GetData(result));
	for (idx_t i = 0; i < count; i++) {
		to[targets[i]] = from[i];
	}
}

// The rows are sorted by their row groups, which begin at `starts`. Those behind the last group have no partner.
void FetchNested(const Snapshot &rows, column_t column, const std::vector<uint32_t> &starts, const sel_t *sources,
                 const sel_t *targets, idx_t count, Vector &result) {
	Vector sorted(result.GetType(), count);
	for (idx_t group = 0; group < rows.GroupCount(); group++) {
		if (idx_t first = starts[group], found = starts[group + 1] - first; found > 0) {
			Vector values(result.GetType(), found);
			rows.Verify(group, {column});
			DecodeCopy(result.GetType(), rows.Group(group).columns[column], {0, sources + first, found}, values);
			VectorOperations::Copy(values, sorted, found, 0, first);
			rows.CheckMemory(group);
		}
	}
	SelectionVector order(count);
	for (idx_t place = 0; place < count; place++) {
		order.set_index(targets[place], place);
		if (place >= starts[rows.GroupCount()]) {
			FlatVector::SetNull(sorted, place, true);
		}
	}
	VectorOperations::Copy(sorted, result, order, count, 0, 0);
}

bool AnyLookup(const Expression &expression, bool (*test)(const Lookup &)) {
	bool is_found = LookupOf(expression) && test(*LookupOf(expression));
	ExpressionIterator::EnumerateChildren(expression,
	                                      [&](const Expression &child) { is_found |= AnyLookup(child, test); });
	return is_found;
}

} // namespace

void FetchRows(const Snapshot &rows, column_t column, const uint32_t *places, idx_t count, Vector &result) {
	std::vector<uint32_t> starts(rows.GroupCount() + 2);
	auto group_of = [&](uint32_t place) { return MinValue<idx_t>(place / Dimension::GROUP_PLACES, rows.GroupCount()); };
	for (idx_t row = 0; row < count; row++) {
		starts[group_of(places[row]) + 1]++;
	}
	std::partial_sum(starts.begin(), starts.end(), starts.begin());
	sel_t targets[STANDARD_VECTOR_SIZE], sources[STANDARD_VECTOR_SIZE];
	auto ends = starts;
	for (idx_t row = 0; row < count; row++) {
		auto next = ends[group_of(places[row])]++;
		std::tie(targets[next], sources[next]) = std::tuple(row, places[row] % Dimension::GROUP_PLACES);
	}
	auto &type = result.GetType();
	if (type.IsNested()) {
		return FetchNested(rows, column, starts, sources, targets, count, result);
	}
	auto width = GetTypeIdSize(type.InternalType());
	auto scatter = width == 16  ? Scatter<hugeint_t>
	               : width == 8 ? Scatter<int64_t>
	               : width == 4 ? Scatter<int32_t>
	               : width == 2 ? Scatter<int16_t>
	                            : Scatter<int8_t>;
	auto set_null = [&](sel_t target) {
		memset(FlatVector::GetData(result) + target * width, 0, width);
		FlatVector::Validity(result).SetInvalid(target);
	};
	for (idx_t group = 0; group < rows.GroupCount(); group++) {
		idx_t first = starts[group], found = starts[group + 1] - first;
		if (found == 0) {
			continue;
		}
		Vector values(type, found);
		rows.Verify(group, {column});
		DecodeCopy(type, rows.Group(group).columns[column], {0, sources + first, found}, values);
		rows.CheckMemory(group);
		if (type.InternalType() == PhysicalType::VARCHAR) {
			StringVector::AddHeapReference(result, values);
		}
		scatter(values, targets + first, found, result);
		for (idx_t i = 0; !FlatVector::Validity(values).AllValid() && i < found; i++) {
			if (FlatVector::IsNull(values, i)) {
				set_null(targets[first + i]);
			}
		}
	}
	std::for_each(targets + starts[rows.GroupCount()], targets + count, set_null);
}

// Widening keeps an integer's value, so the bounds of two such columns can be compared.
static optional_idx IntegerColumnOf(const Expression &key) {
	auto column = ColumnOf(WithoutIntegerWidening(key));
	bool is_integer = column && KindOf(column->return_type) == LBX_VALUE_INTEGER &&
	                  (column->return_type.IsIntegral() || column->return_type.id() == LogicalTypeId::DATE);
	return is_integer ? optional_idx(column->binding.column_index) : optional_idx();
}

static shared_ptr<const KeyHistory> HistoryOf(const Dimension &dimension, optional_idx column) {
	if (dimension.derived.IsValid() || dimension.is_extract || dimension.HasValidity() || dimension.version.empty()) {
		return nullptr;
	}
	auto rows = dimension.Rows();
	std::set<column_t> columns;
	if (column.IsValid()) {
		if (dimension.allows_duplicates || rows->types[column.GetIndex()].IsNested()) {
			return nullptr;
		}
		columns.insert(column.GetIndex());
	}
	for (auto expressions : {&dimension.keys, &dimension.conditions}) {
		for (auto &expression : *expressions) {
			columns.merge(ColumnsOf(*expression));
		}
	}
	return KeyHistory::Of(rows, columns, IntegerColumnOf(*dimension.keys[0]));
}

Lookup::Lookup(shared_ptr<const Dimension> given, optional_idx column, bool numbers_key)
	: dimension(std::move(given)), column(column), numbers_key(numbers_key),
	  history(numbers_key ? nullptr : HistoryOf(*dimension, column)),
	  name(dimension->definition + (numbers_key ? " key" : "")) {
	auto rows = column.IsValid() ? dimension->Rows() : nullptr;
	name += rows ? " gives " + rows->names[column.GetIndex()] : "";
	if (history) {
		lasting_name = name + " at any version";
		name += " as of " + std::to_string(history->Version());
	} else {
		name += " at " + dimension->version;
	}
}

static void RemoveVersions(Bound &expression) {
	ExpressionIterator::EnumerateChildren(*expression, RemoveVersions);
	if (auto lookup = LookupOf(*expression); lookup && lookup->history) {
		expression->Cast<BoundFunctionExpression>().children.back() = BoundText(lookup->lasting_name);
	}
}

string LastingSignature(const Expression &expression, const ExpressionSettings &settings) {
	auto copy = expression.Copy();
	RemoveVersions(copy);
	return Signature(*copy, settings);
}

void LookupVersions::Add(const Expression &expression) {
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) { Add(child); });
	if (auto lookup = LookupOf(expression); lookup && lookup->history) {
		auto &key = KeyOfLookup(expression);
		auto column =
			key.return_type == lookup->dimension->keys[0]->return_type ? IntegerColumnOf(key) : optional_idx();
		auto name = lookup->lasting_name + (column.IsValid() ? std::to_string(column.GetIndex()) : "");
		lookups.try_emplace(name, lookup->history, column);
	}
}

uint64_t LookupVersions::Of(const lbx_row_group &group) const {
	uint64_t all = 0;
	for (auto &[name, lookup] : lookups) {
		auto &[history, column] = lookup;
		auto own = column.IsValid() ? history->VersionIn(ZoneOf(group, column.GetIndex())) : history->Version();
		all = MurmurHash64(all + own);
	}
	return all;
}

// The last argument is not read. It puts the name into the call's signature.
Bound Lookup::Call(vector<Bound> arguments) const {
	auto type = column.IsValid() ? dimension->Rows()->types[column.GetIndex()]
	                             : LogicalType(numbers_key ? LogicalTypeId::INTEGER : LogicalTypeId::BOOLEAN);
	arguments.push_back(BoundText(name));
	vector<LogicalType> types;
	for (auto &argument : arguments) {
		types.push_back(argument->return_type);
	}
	ScalarFunction function(LOOKUP_FUNCTION, std::move(types), type, LookUp);
	function.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	function.init_local_state = StartLookup;
	return make_uniq<BoundFunctionExpression>(type, std::move(function), std::move(arguments), Copy());
}

// Each value that the sample has only once stands for many that it lacks.
static idx_t SampledValueCount(const Snapshot &rows, column_t column) {
	constexpr idx_t SAMPLED_ROWS = 256;
	uint32_t places[SAMPLED_ROWS];
	idx_t count = 0, stride = rows.RowCount() / SAMPLED_ROWS;
	for (idx_t i = 0; stride > 0 && i < SAMPLED_ROWS; i++) {
		auto place = i * stride + MurmurHash64(i) % stride, group = rows.GroupOf(place);
		if (auto row = place - rows.GroupStart(group); IsVisibleRow(rows.Group(group), row)) {
			places[count++] = group * Dimension::GROUP_PLACES + row;
		}
	}
	if (count < SAMPLED_ROWS / 4 || rows.types[column].IsNested()) {
		return rows.RowCount();
	}
	Vector values(rows.types[column], count), hashes(LogicalType::HASH, count);
	FetchRows(rows, column, places, count, values);
	VectorOperations::Hash(values, hashes, count);
	std::map<hash_t, idx_t> repeats;
	std::for_each_n(FlatVector::GetData<hash_t>(hashes), count, [&](hash_t hash) { repeats[hash]++; });
	idx_t singles = std::count_if(repeats.begin(), repeats.end(), [](auto &value) { return value.second == 1; });
	return repeats.size() - singles + singles * rows.RowCount() / count;
}

idx_t Lookup::ValueCount() const {
	if (!column.IsValid()) {
		return 2;
	}
	auto known = dimension->distinct[column.GetIndex()];
	// A table has no counts of values until it has filled a row group, and most dimensions never do.
	auto rows = dimension->is_table ? dimension->Rows() : nullptr;
	return rows && known >= rows->RowCount() ? SampledValueCount(*rows, column.GetIndex()) : known;
}

const Lookup *LookupOf(const Expression &expression) {
	bool is_lookup = FunctionName(expression) == LOOKUP_FUNCTION;
	return is_lookup ? dynamic_cast<const Lookup *>(expression.Cast<BoundFunctionExpression>().bind_info.get())
	                 : nullptr;
}

bool HasLookup(const Expression &expression) {
	return AnyLookup(expression, [](const Lookup &) { return true; });
}

bool LooksUpTable(const Expression &expression) {
	return AnyLookup(expression, [](const Lookup &lookup) { return lookup.dimension->ReadsTable(); });
}

const Expression &KeyOfLookup(const Expression &call) {
	return *call.Cast<BoundFunctionExpression>().children[0];
}

shared_ptr<const Dimension> LookupRebinder::Rebound(const Dimension &planned) {
	if (auto known = dimensions.find(planned.definition); known != dimensions.end()) {
		return known->second;
	}
	auto table = planned.table.lock();
	if (planned.is_table && !table) {
		return nullptr;
	}
	auto copy = planned.Copy();
	bool fits = true;
	copy->EachExpression([&](Bound &expression) { fits &= Rebind(expression); });
	auto rows = table                       ? tables.RowsOf(table)
	            : planned.derived.IsValid() ? tables.derived.at(planned.derived.GetIndex())
	                                        : planned.Rows();
	auto index = fits && copy->Seal(rows, settings) ? JoinIndex::Of(context, *copy) : nullptr;
	copy->index = planned.derived.IsValid() ? index : nullptr;
	return dimensions[planned.definition] = index ? shared_ptr<const Dimension>(copy.release()) : nullptr;
}

bool LookupRebinder::Rebind(Bound &expression) {
	if (SlotOf(*expression)) {
		return FillSlots(expression), true;
	}
	bool fits = true;
	ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { fits &= Rebind(child); });
	if (IsOfCalendar(*expression)) {
		BindCalendar(expression, tables.derived);
	}
	auto lookup = LookupOf(*expression);
	if (!fits || !lookup ||
	    !(lookup->dimension->ReadsTable() || (lookup->dimension->derived.IsValid() && !tables.derived.empty()))) {
		return fits;
	}
	auto dimension = Rebound(*lookup->dimension);
	if (dimension) {
		auto arguments = std::move(expression->Cast<BoundFunctionExpression>().children);
		arguments.pop_back();
		expression = Lookup(dimension, lookup->column, lookup->numbers_key).Call(std::move(arguments));
	}
	return dimension != nullptr;
}

bool ReadsDerived(const Expression &expression) {
	bool reads =
		IsOfCalendar(expression) || (LookupOf(expression) && LookupOf(expression)->dimension->derived.IsValid());
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) { reads |= ReadsDerived(child); });
	return reads;
}

} // namespace lbx

// The expressions of an id plan. DuckDB evaluates them: once for each step of a time or each combination of ids where
// those are few, and otherwise for each row. A choice between columns only copies their ids or values.
#include "run.hpp"
#include "Plugins/AccelerationBasics/plan/long_lists.hpp"

namespace lbx::ids {

using namespace duckdb;

namespace {

// Finding a step costs about as much as evaluating so many rows.
constexpr idx_t ROWS_PER_STEP = 8;
// Fewer rows are evaluated sooner than they are numbered.
constexpr idx_t INDIRECT_ROWS_MIN = 256;

struct Evaluator {
	Evaluator(ClientContext &context, const Expression &expression, const vector<LogicalType> &types)
		: executor(context, expression) {
		if (!types.empty()) {
			input.Initialize(Allocator::DefaultAllocator(), types);
		}
		output.Initialize(Allocator::DefaultAllocator(), {expression.return_type});
	}
	ExpressionExecutor executor;
	DataChunk input, output;
};

ValuesPtr Execute(Run &run, const Column &column, const vector<ValuesPtr> &arguments, idx_t count) {
	auto expression = column.expression->Copy();
	ReplaceColumns(expression, [&](auto &reference) -> Bound {
		auto &all = column.arguments;
		auto place = std::find(all.begin(), all.end(), &run.plan.columns[reference.binding.column_index]);
		return make_uniq<BoundReferenceExpression>(reference.return_type, place - all.begin());
	});
	expression = WithHashedLists(std::move(expression));
	vector<LogicalType> types;
	for (auto &argument : arguments) {
		types.push_back(argument->type);
	}
	ValuesWriter writer(run, column.type, count);
	// An expression takes several times as long for a row as a copy does.
	vector<unique_ptr<Evaluator>> evaluators(writer.IsSerial() ? 1 : run.WorkersFor(4 * count));
	run.ForRanges(count, evaluators.size(), [&](idx_t start, idx_t end, idx_t worker) {
		auto &own = evaluators[worker];
		own = own ? std::move(own) : make_uniq<Evaluator>(run.context, *expression, types);
		for (; start < end; start += STANDARD_VECTOR_SIZE) {
			run.CheckInterrupt();
			auto rows = MinValue<idx_t>(STANDARD_VECTOR_SIZE, end - start);
			own->input.Reset();
			own->output.Reset();
			for (idx_t i = 0; i < arguments.size(); i++) {
				arguments[i]->Show(start, rows, own->input.data[i]);
			}
			own->input.SetCardinality(rows);
			own->executor.Execute(own->input, own->output);
			writer.Write(own->output.data[0], start, rows);
		}
	});
	return writer.Finish();
}

// Without `second` the other rows get zero, and without `first` the chosen ones get 1.
template <class T>
void Select(const Values &condition, const T *__restrict first, const T *__restrict second, T *__restrict result,
            T otherwise = 0) {
	auto truths = condition.Data<uint8_t>();
	auto present = condition.presence ? condition.Present() : truths;
	for (idx_t row = 0, count = condition.count; row < count; row++) {
		T mask = -T(truths[row] & present[row] & 1);
		result[row] = ((first ? first[row] : T(1)) & mask) | ((second ? second[row] : otherwise) & ~mask);
	}
}

// `second` is nothing for a choice whose other value is NULL.
PresencePtr SelectPresence(Run &run, const Values &condition, const PresencePtr &first,
                           const std::optional<PresencePtr> &second) {
	if (!first && second && !*second) {
		return nullptr;
	}
	auto result = run.NewPresence(condition.count);
	Select<uint8_t>(condition, first ? first->Data() : nullptr, second && *second ? (*second)->Data() : nullptr,
	                result->Data(), second.has_value());
	return memchr(result->Data(), 0, condition.count) ? result : nullptr;
}

ValuesPtr ChooseValues(Run &run, const vector<ValuesPtr> &arguments) {
	auto &condition = *arguments[0], &first = *arguments[1];
	auto second = arguments.size() > 2 ? arguments[2].get() : nullptr;
	auto result = run.NewValues(first.type, condition.count);
	result->presence =
		SelectPresence(run, condition, first.presence, second ? std::optional(second->presence) : std::nullopt);
	WithWidth(first.Width(), [&](auto element) {
		using T = decltype(element);
		Select(condition, first.Data<T>(), second ? second->Data<T>() : nullptr, result->Data<T>());
	});
	for (idx_t i = 1; result->heap && i < arguments.size(); i++) {
		StringVector::AddHeapReference(*result->heap, *arguments[i]->heap);
	}
	return result;
}

shared_ptr<const Indirect> BySteps(Run &run, const Column &column) {
	auto times = Widened(run, run.ValuesOf(*column.arguments[0]));
	auto [low, high] = BoundsOf(*times);
	auto steps =
		TimeSteps::Of(run.context, *column.time, low, high, bool(times->presence), times->count / ROWS_PER_STEP);
	if (!steps) {
		return nullptr;
	}
	auto result = make_shared_ptr<Indirect>();
	auto count = steps->distinct.Count();
	ValuesWriter writer(run, column.type, count);
	writer.Write(steps->Values(), 0, count);
	result->values = writer.Finish();
	auto places = run.NewRows(times->count, count, bool(times->presence));
	run.ForRanges(times->count, [&](idx_t start, idx_t end, idx_t) {
		auto values = times->Data<int64_t>();
		auto present = times->Present();
		auto own = places->Data();
		// Rows mostly lie in the order of time, and so in the step of the row before.
		uint64_t from = 0, length = 0;
		uint32_t place = 0;
		for (idx_t row = start; row < end; row++) {
			if (uint64_t(values[row]) - from >= length) {
				auto step = steps->IntervalOf(values[row]);
				from = steps->starts[step];
				length = (step + 1 < steps->starts.size() ? steps->starts[step + 1] : INT64_MAX) - from;
				place = steps->ids[step] + 1;
			}
			own[row] = !present || present[row] ? place : 0;
		}
	});
	result->places = std::move(places);
	return result;
}

} // namespace

// Only the values of the relation's own rows are evaluated, whatever else their dictionaries have.
shared_ptr<const Indirect> ComputeIndirect(Run &run, const Column &column) {
	auto rows = run.RowsOf(*column.relation).count;
	if (rows < INDIRECT_ROWS_MIN) {
		return nullptr;
	}
	if (column.time) {
		return BySteps(run, column);
	}
	vector<IdsPtr> keys;
	double combinations = 1;
	for (auto argument : column.arguments) {
		combinations *= keys.emplace_back(run.IdsOf(*argument))->Span() + 1;
	}
	if (keys.size() > 1 && combinations > rows) {
		return nullptr;
	}
	auto groups = NumberGroups(run, keys, rows);
	vector<ValuesPtr> values;
	for (auto argument : column.arguments) {
		run.NoteValues(*argument, "an expression reads each distinct value");
		values.push_back(run.ValuesAt(*argument, groups.first_rows));
	}
	auto result = make_shared_ptr<Indirect>();
	std::tie(result->places, result->values) =
		std::tuple(groups.numbers, Execute(run, column, values, groups.first_rows->count));
	return result;
}

ValuesPtr Evaluate(Run &run, const Column &column, const vector<ValuesPtr> &arguments, idx_t count) {
	return column.kind == Column::CHOICE ? ChooseValues(run, arguments) : Execute(run, column, arguments, count);
}

IdsPtr ChooseIds(Run &run, const Column &choice) {
	auto &arguments = choice.arguments;
	auto condition = run.ValuesOf(*arguments[0]);
	bool has_second = arguments.size() > 2;
	auto first = run.IdsOf(*arguments[1]);
	auto both = has_second ? Unify(run, *arguments[1], *arguments[2]) : CommonIds{first, first, first->meaning};
	auto result = run.NewIds(condition->count);
	both.Describe(*result);
	result->has_nulls |= !has_second;
	Select(*condition, both.first->Data(), has_second ? both.second->Data() : nullptr, result->Data());
	return result;
}

PresencePtr ChoosePresence(Run &run, const Column &choice) {
	auto &arguments = choice.arguments;
	return SelectPresence(run, *run.ValuesOf(*arguments[0]), run.PresenceOf(*arguments[1]),
	                      arguments.size() > 2 ? std::optional(run.PresenceOf(*arguments[2])) : std::nullopt);
}

ValuesPtr TestPresence(Run &run, const PresencePtr &presence, idx_t count, bool is_negated) {
	auto result = run.NewValues(LogicalType::BOOLEAN, count);
	if (presence) {
		std::transform(presence->Data(), presence->Data() + count, result->Data<uint8_t>(),
		               [is_negated](uint8_t own) { return own ^ uint8_t(is_negated); });
	} else {
		memset(result->Data<uint8_t>(), !is_negated, count);
	}
	return result;
}

ValuesPtr AppendValues(Run &run, const Values &first, const Values &second) {
	auto result = run.NewValues(first.type, first.count + second.count);
	auto presence = first.presence || second.presence ? run.NewPresence(result->count) : nullptr;
	idx_t start = 0;
	for (auto part : {&first, &second}) {
		memcpy(result->array.Data() + start * first.Width(), part->array.Data(), part->count * first.Width());
		if (part->presence) {
			memcpy(presence->Data() + start, part->Present(), part->count);
		} else if (presence) {
			memset(presence->Data() + start, 1, part->count);
		}
		if (part->heap) {
			StringVector::AddHeapReference(*result->heap, *part->heap);
		}
		start += part->count;
	}
	result->presence = std::move(presence);
	return result;
}

} // namespace lbx::ids

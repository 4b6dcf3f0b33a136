#include "parts.hpp"
#include "Plugins/AccelerationBasics/plan/digest.hpp"

#include "duckdb/planner/filter/conjunction_filter.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// Those of the statement that is being planned, by the names of their relations.
struct PlannedParts final : ClientContextState {
	static constexpr const char *KEY = "lbx_planned_parts";
	std::map<string, Part> by_name;
};

template <class Header, class Visit>
void EachHeaderField(Header &header, Visit visit) {
	visit(100, "relations", header.relations);
	visit(101, "are_restricted", header.are_restricted);
	visit(102, "is_trusted", header.is_trusted);
	visit(103, "trusted_tables", header.trusted_tables);
	visit(104, "disabled_rewrites", header.disabled_rewrites);
	visit(105, "last_table", header.last_table);
	visit(106, "shape", header.shape);
}

// Without those that only repeat a condition above the scan.
void AddRequiredConditions(const TableFilter &filter, const Expression &column, vector<Bound> &conditions) {
	if (filter.filter_type == TableFilterType::CONJUNCTION_AND) {
		for (auto &child : filter.Cast<ConjunctionAndFilter>().child_filters) {
			AddRequiredConditions(*child, column, conditions);
		}
	} else if (filter.filter_type != TableFilterType::OPTIONAL_FILTER &&
	           filter.filter_type != TableFilterType::DYNAMIC_FILTER) {
		conditions.push_back(filter.ToExpression(column));
	}
}

// A projection above a filter. The index of a column that they read is its place in the part.
Plan OperatorsOfScan(LogicalGet &scan) {
	auto column = [&](idx_t index) {
		return make_uniq<BoundColumnRefExpression>(scan.returned_types[index], ColumnBinding(scan.table_index, index));
	};
	Plan filter = make_uniq<LogicalFilter>();
	for (auto &[index, own] : scan.table_filters.filters) {
		AddRequiredConditions(*own, *column(index), filter->expressions);
	}
	Plan projection = make_uniq<LogicalProjection>(scan.table_index, vector<Bound>());
	for (auto &id : scan.GetColumnIds()) {
		projection->expressions.push_back(id.IsVirtualColumn() ? Bound(make_uniq<BoundConstantExpression>(Value(true)))
		                                                       : column(id.GetPrimaryIndex()));
	}
	projection->AddChild(std::move(filter));
	return projection;
}

// A holder binds each call again as it reads the part, and these take nothing from their operands' values.
bool PassesValueOn(const Expression &expression) {
	auto name = FunctionName(expression);
	return expression.GetExpressionClass() == ExpressionClass::BOUND_CAST || name == "+" || name == "-" || name == "*";
}

bool IsComparison(const Expression &expression) {
	auto type = expression.GetExpressionType();
	return expression.GetExpressionClass() == ExpressionClass::BOUND_COMPARISON ||
	       type == ExpressionType::COMPARE_BETWEEN || type == ExpressionType::COMPARE_IN ||
	       type == ExpressionType::COMPARE_NOT_IN;
}

class ValueTaker {
public:
	explicit ValueTaker(Binder &binder) {
		auto given = binder.GetParameters();
		for (auto &[name, data] : given ? given->GetParameterData() : PartValues()) {
			parameters.insert(DigestWriter().Add(data.GetValue()).Finish());
		}
	}

	void Visit(Bound &expression, bool is_of_policy, bool is_compared) {
		if (expression->GetExpressionClass() != ExpressionClass::BOUND_CONSTANT) {
			is_compared = IsComparison(*expression) || (is_compared && PassesValueOn(*expression));
			return ExpressionIterator::EnumerateChildren(
				*expression, [&](Bound &child) { Visit(child, is_of_policy, is_compared); });
		}
		auto &value = expression->Cast<BoundConstantExpression>().value;
		auto digest = DigestWriter().Add(value).Finish();
		// The binder has put constants in the place of parameters. Taking an equal literal too costs only a plan.
		bool varies = is_of_policy || expression->GetAlias() == CLOCK_VALUE || parameters.count(digest);
		if (!is_compared || !varies || !digest || value.IsNull() || value.type() == LogicalType::BOOLEAN) {
			return;
		}
		// Equal expressions stay equal.
		auto [found, is_new] = numbers.try_emplace(*digest, numbers.size());
		if (is_new) {
			WriteObject(stream, *expression);
		}
		expression->SetAlias(PART_VALUE + std::to_string(found->second));
		value = Value(value.type());
	}

	MemoryStream stream{Allocator::DefaultAllocator()};

private:
	std::set<std::optional<Digest>> parameters;
	std::map<Digest, idx_t> numbers;
};

} // namespace

string TakePartValues(Binder &binder, LogicalOperator &plan, bool (*is_policy_filter)(const LogicalOperator &)) {
	ValueTaker taker(binder);
	EachOperator(plan, [&](LogicalOperator &op) {
		bool is_policy = is_policy_filter(op);
		LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *place) { taker.Visit(*place, is_policy, false); });
	});
	return string(const_char_ptr_cast(taker.stream.GetData()), taker.stream.GetPosition());
}

void PartHeader::Serialize(Serializer &writer) const {
	EachHeaderField(*this, [&](field_id_t id, auto tag, auto &value) { writer.WriteProperty(id, tag, value); });
}

unique_ptr<PartHeader> PartHeader::Deserialize(Deserializer &reader) {
	auto header = make_uniq<PartHeader>();
	EachHeaderField(*header, [&](field_id_t id, auto tag, auto &value) { reader.ReadProperty(id, tag, value); });
	return header;
}

Plan MakePartScan(Binder &binder, RelationCatalog &catalog, Part part, const shared_ptr<Snapshot> &facts) {
	auto &context = binder.context;
	// The name is all that the plan's key has of the part.
	DigestWriter digest;
	for (auto &relation : part.header.relations) {
		digest.Add(relation);
	}
	auto name = "part " + digest.Add(part.plan).Add(part.values).Finish()->Text();
	context.registered_state->GetOrCreate<PlannedParts>(PlannedParts::KEY)->by_name[name] = std::move(part);
	auto &entry = RelationTransaction::Get(context, catalog).unlisted[name];
	entry = entry ? entry : catalog.Unpublished(name, facts);
	unique_ptr<FunctionData> data;
	auto function = entry->GetScanFunction(context, data);
	// The holder's optimizer pushes them further than into this scan.
	function.filter_pushdown = false;
	auto scan = make_uniq<LogicalGet>(binder.GenerateTableIndex(), std::move(function), std::move(data), facts->types,
	                                  facts->names, entry->GetVirtualColumns());
	for (idx_t column = 0; column < facts->ColumnCount(); column++) {
		scan->AddColumnId(column);
	}
	return std::move(scan);
}

void ForgetParts(ClientContext &context) {
	context.registered_state->Remove(PlannedParts::KEY);
}

const Part *PartOf(ClientContext &context, LogicalOperator &op) {
	auto parts = ScanOf(op) ? context.registered_state->Get<PlannedParts>(PlannedParts::KEY) : nullptr;
	return parts && parts->by_name.count(ScanOf(op)->name) ? &parts->by_name.at(ScanOf(op)->name) : nullptr;
}

string RelationKey(const ScanBindData &scan) {
	return scan.schema == "public" || scan.schema == DEFAULT_SCHEMA ? scan.name : scan.schema + "\".\"" + scan.name;
}

uint64_t ShapeHash(LogicalOperator &plan) {
	hash_t shape = 0;
	auto add = [&](uint64_t value) { shape = Hash(shape + value); };
	EachOperator(plan, [&](LogicalOperator &op) { add(uint64_t(op.type)); });
	EachExpression(plan, [&](Bound &expression) {
		AnyPart(*expression, [&](const Expression &part) {
			auto column = ColumnOf(part);
			// Lists of any length have one shape.
			if (!part.IsScalar()) {
				add(column ? column->binding.column_index : Hash(FunctionName(part).c_str()));
			}
			return false;
		});
	});
	return shape;
}

void WritePartStage(Binder &binder, Plan &chain, Stage &stage) {
	auto place = &chain;
	while (!(*place)->children.empty()) {
		place = &(*place)->children[0];
	}
	auto &part = *PartOf(binder.context, **place);
	auto own = OperatorsOfScan((*place)->Cast<LogicalGet>());
	*place = make_uniq<LogicalEmptyResult>(std::move(*place));
	auto header = part.header;
	std::tie(header.last_table, header.shape) =
		std::tuple(binder.GenerateTableIndex(), header.shape + ShapeHash(*chain));
	MemoryStream stream(Allocator::Get(binder.context));
	WriteObject(stream, header);
	stream.WriteData(const_data_ptr_cast(part.plan.data()), part.plan.size());
	WriteObject(stream, *own);
	WriteObject(stream, *chain);
	stream.WriteData(const_data_ptr_cast(part.values.data()), part.values.size());
	stream.Write<uint64_t>(part.values.size());
	stage.kind = RequestKind::PART;
	stage.plan.assign(const_char_ptr_cast(stream.GetData()), stream.GetPosition());
	std::tie(stage.versions, stage.keys, stage.is_spread, stage.periods) =
		std::tie(part.versions, part.keys, part.is_spread, part.periods);
}

} // namespace lbx

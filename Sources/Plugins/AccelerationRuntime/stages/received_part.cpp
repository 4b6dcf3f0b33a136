// A holder prepares a statement that selects a constant, and this puts the part in its place. So the part is planned,
// planned again, and has its subqueries extracted in the same way as a client's statement.
//
//   after the bind passes     the part, which then meets the planner's first phases and the dialect's passes
//   before the guards         the operators above it, which the asking worker has translated
//   after the optimizer       an aggregate that sends its states
#include "Plugins/DuckDBPostgres/passes/pending_operators.hpp"
#include "Plugins/DuckDBPostgres/passes/row_policies.hpp"
#include "lbx_system.h"
#include "lbx_trust.h"
#include "parts.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// The optimizer expects a plan that it has not seen.
void UndoOptimizations(Plan &chain) {
	EachPlace(chain, [](Plan &place) {
		place->has_estimated_cardinality = false;
		if (place->type == LogicalOperatorType::LOGICAL_FILTER) {
			place->Cast<LogicalFilter>().projection_map.clear();
		} else if (place->type == LogicalOperatorType::LOGICAL_TOP_N) {
			auto &top = place->Cast<LogicalTopN>();
			Plan sorted = make_uniq<LogicalOrder>(std::move(top.orders));
			sorted->children = std::move(top.children);
			auto offset = top.offset > 0 ? BoundLimitNode::ConstantValue(int64_t(top.offset)) : BoundLimitNode();
			PutAbove(sorted,
			         make_uniq<LogicalLimit>(BoundLimitNode::ConstantValue(int64_t(top.limit)), std::move(offset)));
			place = std::move(sorted);
		}
	});
}

// The index of each column that the operator reads is a place among these.
void ReadByPosition(LogicalOperator &op, const vector<ColumnBinding> &columns) {
	LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *expression) {
		ReplaceColumns(*expression, [&](auto &column) {
			return make_uniq<BoundColumnRefExpression>(column.GetAlias(), column.return_type,
			                                           columns.at(column.binding.column_index));
		});
	});
}

Value ReadValue(MemoryStream &stream, ClientContext &context) {
	return std::move(ReadObject<Expression>(stream, context)->Cast<BoundConstantExpression>().value);
}

class ReceivedPart final : public PendingOperators {
public:
	ReceivedPart(RelationCatalog &catalog, PartHeader header, string bytes, vector<PartRelation> relations)
		: header(std::move(header)), catalog(catalog), bytes(std::move(bytes)), relations(std::move(relations)) {}

	static shared_ptr<ReceivedPart> Of(ClientContext &context) {
		return context.registered_state->Get<ReceivedPart>(KEY);
	}

	void Bind(Binder &binder, BoundStatement &statement, const SlotMaker &slot_of) {
		auto &context = binder.context;
		while (binder.GenerateTableIndex() < header.last_table) {
		}
		MemoryStream stream(data_ptr_cast(bytes.data()), bytes.size());
		statement.plan = ReadBoundPlan(stream, context, [&](uint32_t number) -> RelationEntry & {
			return EntryOf(context, relations.at(number), slot_of != nullptr);
		});
		EachExpression(*statement.plan, [&](Bound &expression) { PutValues(expression, slot_of); });
		statement.plan->ResolveOperatorTypes();
		chain.reset();
		states.reset();
		// The build of a stored subquery keeps a piece of the part, and names its columns itself.
		if (!FactsState::Of(context)->extraction) {
			scan = ReadObject<LogicalOperator>(stream, context);
			statement.types = ReadChain(context, stream);
			statement.names.assign(statement.types.size(), "column");
		}
	}

	void Attach(Binder &binder, Plan &plan) override {
		if (!chain) {
			return;
		}
		auto columns = plan->GetColumnBindings();
		auto &filter = scan->children[0];
		ReadByPosition(*scan, columns);
		ReadByPosition(*filter, columns);
		if (filter->expressions.empty()) {
			filter = std::move(plan);
		} else {
			filter->AddChild(std::move(plan));
		}
		auto place = &chain;
		while (!(*place)->children.empty()) {
			place = &(*place)->children[0];
		}
		*place = std::move(scan);
		plan = std::move(chain);
		PutAbove(plan, make_uniq<LogicalProjection>(binder.GenerateTableIndex(), std::move(outputs)));
		plan->ResolveOperatorTypes();
	}

	void Finish(Plan &plan) {
		if (states) {
			ReadByPosition(*states, plan->GetColumnBindings());
			PutAbove(plan, std::move(states));
			plan->ResolveOperatorTypes();
		}
	}

	const PartHeader header;
	PartValues values;

private:
	void PutValues(Bound &expression, const SlotMaker &slot_of) const {
		ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { PutValues(child, slot_of); });
		auto constant = ConstantOf(*expression);
		auto found = constant && constant->IsNull() ? values.find(expression->GetAlias()) : values.end();
		if (found != values.end()) {
			auto position = expression->GetQueryLocation();
			expression = slot_of ? slot_of(found->first) : make_uniq<BoundConstantExpression>(found->second.GetValue());
			expression->SetQueryLocation(position);
		}
	}

	// A statement may read an older state than the catalog has.
	RelationEntry &EntryOf(ClientContext &context, const PartRelation &relation, bool is_generic) {
		auto &transaction = RelationTransaction::Get(context, catalog);
		auto listed = FindEntry(*transaction.state, "public", relation.listed_name);
		NoteDependency(context, catalog, "public", relation.listed_name, listed);
		if (listed && (!relation.rows || relation.rows == listed->Cast<RelationEntry>().relation.snapshot)) {
			return listed->Cast<RelationEntry>();
		}
		// An unlisted entry ends with its transaction, and a generic plan is never bound again.
		if (!relation.rows || is_generic) {
			throw InvalidInputException("LBX-5004: this worker no longer holds \"%s\"", relation.listed_name);
		}
		auto &entry = transaction.unlisted[relation.listed_name];
		entry = entry ? entry : catalog.Unpublished(relation.listed_name, relation.rows);
		return *entry;
	}

	// Returns the types of the answer.
	vector<LogicalType> ReadChain(ClientContext &context, MemoryStream &stream) {
		chain = ReadObject<LogicalOperator>(stream, context);
		bool has_states = chain->type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY &&
		                  ExportStates(chain->Cast<LogicalAggregate>());
		chain->ResolveOperatorTypes();
		auto types = chain->types;
		outputs = ColumnsOfPlan(*chain);
		if (has_states) {
			states = std::exchange(chain, std::move(chain->children[0]));
			states->children.clear();
			TakeInputsOfStates();
		}
		UndoOptimizations(chain);
		return types;
	}

	void TakeInputsOfStates() {
		// A projection has at least one column.
		outputs = Arguments(Bound(make_uniq<BoundConstantExpression>(Value(true))));
		column_binding_map_t<idx_t> places;
		LogicalOperatorVisitor::EnumerateExpressions(*states, [&](Bound *expression) {
			ReplaceColumns(*expression, [&](auto &column) {
				auto [found, is_new] = places.try_emplace(column.binding, outputs.size());
				if (is_new) {
					outputs.push_back(column.Copy());
				}
				return make_uniq<BoundColumnRefExpression>(column.return_type, ColumnBinding(0, found->second));
			});
		});
	}

	RelationCatalog &catalog;
	string bytes;
	const vector<PartRelation> relations;
	// Of the running bind, until they are attached. `outputs` are the columns of `chain` that are needed.
	Plan scan, chain, states;
	vector<Bound> outputs;
};

} // namespace

idx_t StartOfPartValues(MemoryStream &request) {
	auto end = request.GetCapacity() - MinValue<idx_t>(request.GetCapacity(), sizeof(uint64_t));
	if (end < request.GetPosition() || Load<uint64_t>(request.GetData() + end) > end - request.GetPosition()) {
		throw InvalidInputException("LBX-5004: the request of a part ends early");
	}
	return end - Load<uint64_t>(request.GetData() + end);
}

uint64_t ReceivePart(Connection &connection, RelationCatalog &catalog, MemoryStream &stream,
                     std::map<string, PartRelation> relations) {
	auto &context = *connection.context;
	auto header = ReadObject<PartHeader>(stream, context);
	auto handle = reinterpret_cast<duckdb_connection>(&connection);
	vector<PartRelation> numbered;
	for (idx_t i = 0; i < header->relations.size(); i++) {
		auto found = relations.find(header->relations[i]);
		if (found == relations.end()) {
			throw InvalidInputException("LBX-5004: the stage reads \"%s\", but its request names no copy of it",
			                            header->relations[i]);
		}
		numbered.push_back(found->second);
		// The part has the policy's condition. This only tells the planner that there is one.
		if (header->are_restricted.at(i)) {
			lbx_connection_add_policy(handle, "public", found->second.listed_name.c_str(), "true");
		}
	}
	lbx_connection_set_trust(handle, {header->is_trusted, false, false, ""});
	auto &disabled = header->disabled_rewrites;
	FactsState::Of(context)->disabled_rewrites.insert(disabled.begin(), disabled.end());
	auto end = StartOfPartValues(stream);
	string rest(const_char_ptr_cast(stream.GetData()) + stream.GetPosition(), end - stream.GetPosition());
	auto part = make_shared_ptr<ReceivedPart>(catalog, std::move(*header), std::move(rest), std::move(numbered));
	for (stream.SetPosition(end); stream.GetPosition() + sizeof(uint64_t) < stream.GetCapacity();) {
		auto name = PART_VALUE + std::to_string(part->values.size());
		part->values.emplace(name, BoundParameterData(ReadValue(stream, context)));
	}
	context.registered_state->Insert(PendingOperators::KEY, part);
	return part->header.shape;
}

void DropPart(Connection &connection) {
	connection.context->registered_state->Remove(PendingOperators::KEY);
	lbx_connection_clear_policies(reinterpret_cast<duckdb_connection>(&connection));
}

const PartValues *ReceivedValues(ClientContext &context) {
	auto part = ReceivedPart::Of(context);
	return part ? &part->values : nullptr;
}

const PartHeader *BindReceivedPart(Binder &binder, BoundStatement &statement, const SlotMaker &slot_of) {
	auto part = statement.names == vector<string>{LBX_PART_COLUMN} ? ReceivedPart::Of(binder.context) : nullptr;
	return part ? (part->Bind(binder, statement, slot_of), &part->header) : nullptr;
}

void FinishReceivedPart(ClientContext &context, Plan &plan) {
	if (auto part = ReceivedPart::Of(context)) {
		part->Finish(plan);
	}
}

} // namespace lbx

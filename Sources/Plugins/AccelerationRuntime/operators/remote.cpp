// A per-epoch aggregate over a dataset that is spread by date. The worker with the session plans it as over any other
// dataset, templates included, and sends its terms instead of a plan. Each holder then chooses rollups, cached partials
// and kernels for its own epochs, and answers with partials.
//
// A distinct count or a quantile cannot be merged from numbers. Holders send each group's values for it, and it is
// finished here, so the plan above gets what the kernels give on one server. For a top-N by a count they send their
// best groups first, and all groups only if those prove nothing.
//
// Terms keep their order, so all holders have the columns that the plan above expects.
#include "sent_dimensions.hpp"
#include "../stages/stages.hpp"
#include "nested_terms.hpp"
#include "operators.hpp"

#include "duckdb/storage/buffer_manager.hpp"
#include "Plugins/AccelerationBasics/terms/private_terms.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// Of a top-N, each holder first sends so many groups more than four times the limit.
constexpr idx_t SPARE_TOP_GROUPS = 256;
// A filter with more passing keys is evaluated through its lookups, whose rows the holders cache.
constexpr idx_t SENT_KEYS_MAX = 16384;

void WriteTerm(Serializer &writer, const Term &term, SentDimensions &dimensions) {
	writer.WriteProperty(100, "role", uint8_t(term.role));
	writer.WriteProperty(101, "expression", dimensions.Encode(*term.expression));
	writer.WriteProperty(102, "signature", term.signature);
	writer.WriteProperty(103, "columns", term.columns);
	writer.WriteProperty(104, "grain", term.grain);
	writer.WriteProperty(105, "is_opaque", term.is_opaque);
	writer.WriteProperty(106, "is_bucket", term.is_bucket);
	writer.WriteProperty(107, "quantile", term.statistic ? term.statistic->function : "");
	if (term.keys && term.keys->size() <= SENT_KEYS_MAX) {
		writer.WriteProperty(108, "keys", vector<int64_t>(term.keys->begin(), term.keys->end()));
		writer.WriteProperty(109, "share", term.share);
	}
}

Term ReadTerm(Deserializer &reader, const Snapshot &rows) {
	Term term{lbx_role(reader.ReadProperty<uint8_t>(100, "role"))};
	reader.ReadProperty(101, "expression", term.expression);
	reader.ReadProperty(102, "signature", term.signature);
	reader.ReadProperty(103, "columns", term.columns);
	reader.ReadProperty(104, "grain", term.grain);
	reader.ReadProperty(105, "is_opaque", term.is_opaque);
	reader.ReadProperty(106, "is_bucket", term.is_bucket);
	if (auto function = reader.ReadProperty<string>(107, "quantile"); !function.empty()) {
		term.statistic = Statistic{Statistic::QUANTILE, function};
	}
	if (auto keys = reader.ReadPropertyWithDefault<vector<int64_t>>(108, "keys"); !keys.empty()) {
		term.keys = make_shared_ptr<const std::vector<int64_t>>(keys.begin(), keys.end());
		reader.ReadProperty(109, "share", term.share);
	}
	term.gives_values = term.role == LBX_DISTINCT || term.role == LBX_STATISTIC;
	EachColumn(*term.expression, [&](auto &column) {
		auto index = column.binding.column_index;
		if (index >= rows.ColumnCount() || rows.types[index] != column.return_type) {
			throw InvalidInputException("LBX-5004: this worker's epochs have other columns than the stage reads");
		}
	});
	return term;
}

// Returns the dimensions that are to follow it.
SentDimensions WriteAggregate(MemoryStream &stream, const EpochAggregate &aggregate, uint32_t top_groups) {
	SentDimensions dimensions;
	StageSerialization serialization;
	SerializationOptions options;
	options.serialization_compatibility = SerializationCompatibility::Latest();
	BinarySerializer binary(stream, options);
	Serializer &writer = binary;
	auto &range = aggregate.range;
	binary.Begin();
	writer.WriteProperty(100, "relation", aggregate.relation);
	writer.WriteProperty(101, "time_term", aggregate.time_term);
	writer.WriteProperty(102, "range", vector<int64_t>{range.is_set, range.low, range.high});
	writer.WriteProperty(103, "has_joins", aggregate.has_joins);
	writer.WriteProperty(104, "slice_groups", aggregate.slice_groups);
	writer.WriteList(105, "terms", aggregate.terms.size(), [&](Serializer::List &list, idx_t i) {
		list.WriteObject([&](Serializer &object) { WriteTerm(object, aggregate.terms[i], dimensions); });
	});
	writer.WriteProperty(106, "has_exact_keys", aggregate.has_exact_keys);
	writer.WriteProperty(107, "top_groups", top_groups);
	writer.WriteProperty(108, "top_measure", aggregate.top.measure);
	writer.WritePropertyWithDefault(109, "has_dimensions", !dimensions.IsEmpty(), false);
	binary.End();
	return dimensions;
}

// Half of a request's limit leaves room for its terms. A holder has the rows twice while it reads them, and an index.
idx_t DimensionBytesMax(ClientContext &context, const EpochAggregate &aggregate) {
	auto holders = MaxValue<idx_t>(aggregate.Dataset()->sharding->count, 1);
	return MinValue<idx_t>(DispatcherOf(context).calls.exchange_bytes_max / holders / 2,
	                       BufferManager::GetBufferManager(context).GetMaxMemory() / 16);
}

Stage StageOf(ClientContext &context, const EpochAggregate &aggregate) {
	auto dataset = aggregate.Dataset();
	auto &spread = *dataset->sharding;
	vector<const Expression *> conditions;
	for (auto &term : aggregate.terms) {
		if (term.role == LBX_FILTER) {
			conditions.push_back(term.expression.get());
		}
	}
	auto range = aggregate.time_column == spread.key ? aggregate.range : ALL_TIMES;
	Stage stage{&DispatcherOf(context), spread.count, {spread.version}};
	stage.keys = PeriodsOf(context, *dataset, range.low, range.high, conditions);
	stage.is_spread = true;
	stage.periods = spread.periods.size();
	return stage;
}

// With `top_groups` 0 for all groups.
vector<KernelResult> AskOnce(ClientContext &context, const EpochAggregate &aggregate, const Stage &stage,
                             uint32_t top_groups) {
	MemoryStream request(Allocator::Get(context), 4096);
	WriteSettings(request, context, RequestKind::AGGREGATE, aggregate.settings.is_postgres);
	auto dimensions = WriteAggregate(request, aggregate, top_groups);
	auto is_as_planned = [&](Vector &column, idx_t output) {
		auto &term = aggregate.terms[output];
		bool is_list = term.role == LBX_DISTINCT || term.role == LBX_STATISTIC;
		return column.GetType().InternalType() == (is_list ? PhysicalType::VARCHAR : term.Type().InternalType());
	};
	vector<KernelResult> results;
	auto receive = [&](idx_t answer, DataChunk &chunk) {
		auto &outputs = aggregate.outputs;
		if (!std::equal(chunk.data.begin(), chunk.data.end(), outputs.begin(), outputs.end(), is_as_planned)) {
			throw InvalidInputException("LBX-5005: a worker's partials have other columns than this one expects");
		}
		auto partial = make_shared_ptr<Partial>();
		chunk.Flatten();
		partial->rows.Move(chunk);
		partial->Finish(partial->rows.size());
		results.push_back({answer, std::move(partial)});
	};
	if (dimensions.IsEmpty()) {
		AwaitStage(context, stage, request, receive);
		return results;
	}
	auto terms_end = request.GetPosition();
	for (bool with_all_rows : {false, true}) {
		request.SetPosition(terms_end);
		dimensions.Write(context, request, DimensionBytesMax(context, aggregate), with_all_rows);
		try {
			if (AwaitStage(context, stage, request, receive)) {
				return results;
			}
		} catch (const UnfitStage &) {
			break;
		}
	}
	// Partials by the join's key can succeed where this did not: they need no memory for the dimension, and may be
	// smaller.
	dimensions.Suspend(context, aggregate.relation);
	throw BinderException("lbx:replan the holders of \"%s\" could not look up its dimensions", aggregate.relation);
}

} // namespace

bool CanBeSent(ClientContext &context, const Expression &expression) {
	auto sent = SentDimensions().Encode(expression);
	return IsPortable(*sent) && CanShip(context, *sent);
}

Obstacle ObstacleToSendingDimensions(ClientContext &context, const EpochAggregate &aggregate) {
	SentDimensions dimensions;
	for (auto &term : aggregate.terms) {
		dimensions.Encode(*term.expression);
	}
	if (dimensions.IsEmpty()) {
		return {};
	}
	if (dimensions.AreSuspended(context, aggregate.relation)) {
		return Obstacle::FAILED_AT_HOLDERS;
	}
	// With a margin, so that a table which grows at the limit does not outdate each plan.
	bool fit = dimensions.Fit(context, DimensionBytesMax(context, aggregate) / 8 * 7);
	return fit ? Obstacle::NONE : Obstacle::LARGE_EXTRACTS;
}

vector<KernelResult> AskHolders(ClientContext &context, const EpochAggregate &aggregate) {
	auto stage = StageOf(context, aggregate);
	if (stage.keys.empty()) {
		return {};
	}
	if (aggregate.top.count > 0) {
		auto groups = 4 * aggregate.top.count + SPARE_TOP_GROUPS;
		if (auto best = AskOnce(context, aggregate, stage, groups); HasWholeTop(aggregate, best, groups)) {
			return best;
		}
	}
	auto answers = AskOnce(context, aggregate, stage, 0);
	if (aggregate.NeedsKernel()) {
		FinishValueLists(context, aggregate, answers);
	}
	return answers;
}

string DescribeHolders(ClientContext &context, const EpochAggregate &aggregate) {
	auto stage = StageOf(context, aggregate);
	stage.steps = {"per-epoch aggregate of " + aggregate.relation};
	stage.reason = "partial aggregates are merged";
	return DescribeStage(stage);
}

shared_ptr<EpochAggregate> ReadAggregate(ClientContext &context, MemoryStream &stream,
                                         const shared_ptr<Snapshot> &rows) {
	auto aggregate = make_shared_ptr<EpochAggregate>(rows, ExpressionSettings::Of(context));
	bound_parameter_map_t parameters;
	BinaryDeserializer binary(stream);
	Deserializer &reader = binary;
	reader.Set<ClientContext &>(context);
	reader.Set<bound_parameter_map_t &>(parameters);
	binary.Begin();
	reader.ReadProperty(100, "relation", aggregate->relation);
	reader.ReadProperty(101, "time_term", aggregate->time_term);
	auto range = reader.ReadProperty<vector<int64_t>>(102, "range");
	reader.ReadProperty(103, "has_joins", aggregate->has_joins);
	reader.ReadProperty(104, "slice_groups", aggregate->slice_groups);
	reader.ReadList(105, "terms", [&](Deserializer::List &list, idx_t) {
		list.ReadObject([&](Deserializer &object) { aggregate->terms.push_back(ReadTerm(object, *rows)); });
	});
	reader.ReadProperty(106, "has_exact_keys", aggregate->has_exact_keys);
	reader.ReadProperty(107, "top_groups", aggregate->top.count);
	reader.ReadProperty(108, "top_measure", aggregate->top.measure);
	bool has_dimensions = reader.ReadPropertyWithExplicitDefault(109, "has_dimensions", false);
	binary.End();
	ReceivedDimensions dimensions;
	if (has_dimensions && !dimensions.Read(context, stream, aggregate->settings)) {
		return nullptr;
	}
	auto state = FactsState::Of(context);
	for (auto &term : aggregate->terms) {
		dimensions.Decode(term.expression);
		term.is_private = state && state->is_untrusted_stage && IsPrivate(*term.expression, {});
	}
	aggregate->range = {range[0] != 0, range[1], range[2]};
	if (aggregate->time_term >= 0) {
		aggregate->time_column = ColumnOf(*aggregate->terms[aggregate->time_term].expression)->binding.column_index;
	}
	aggregate->is_sent = true;
	aggregate->is_untrusted = state && state->is_untrusted_stage;
	ReadPathsOfSentTerms(context, *aggregate);
	aggregate->Finish();
	aggregate->kernel = KernelPlan::Of(context, *aggregate);
	if (aggregate->NeedsKernel() && !aggregate->kernel) {
		throw InvalidInputException("LBX-5005: the scan kernels of a worker cannot compute the statement");
	}
	return aggregate;
}

} // namespace lbx

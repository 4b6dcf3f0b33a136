// The Iceberg extension reads a scan's manifests in background tasks, and a destructor rethrows their error, which ends
// the process. The tasks call read_avro, so its errors are kept from them, and the scan's bind waits for the tasks and
// throws. No scan is ever left with a part of its files.
#pragma once
#include "unmapped_columns.hpp"

#include "duckdb/catalog/catalog_entry/table_function_catalog_entry.hpp"
#include "duckdb/common/multi_file/multi_file_function.hpp"
#include "duckdb/execution/task_error_manager.hpp"
#include "duckdb/main/client_context_state.hpp"
#include "duckdb/main/extension/extension_loader.hpp"
#include "duckdb/planner/extension_callback.hpp"

namespace lbx::lakes {
using namespace duckdb;

// A connection has this state only while it binds an Iceberg scan.
struct ManifestErrors : ClientContextState, TaskErrorManager {
	static constexpr const char *KEY = "lbx_manifest_errors";

	template <class WORK>
	void Collect(WORK work) {
		try {
			work();
		} catch (const std::exception &error) {
			PushError(ErrorData(error));
		}
	}
};

class ManifestErrorGuard : public ExtensionCallback {
public:
	void OnExtensionLoaded(DatabaseInstance &database, const string &name) override {
		if (name != "iceberg") {
			return;
		}
		ExtensionLoader loader(database, name);
		// The extension calls the first overload.
		auto &avro = loader.GetTableFunction("read_avro").functions.functions[0];
		avro_init = avro.init_local;
		avro_read = avro.function;
		avro.init_local = InitAvro;
		avro.function = ReadAvro;
		for (auto &scan : loader.GetTableFunction("iceberg_scan").functions.functions) {
			scan_bind = scan.bind;
			scan.bind = BindScan;
			scan.named_parameters[MappedNames::PARAMETER] = MappedNames::Type();
		}
	}

private:
	// The same in every instance of the process. A new instance writes them while others read.
	static inline std::atomic<table_function_init_local_t> avro_init;
	static inline std::atomic<table_function_t> avro_read;
	static inline std::atomic<table_function_bind_t> scan_bind;

	// Returns false if a manifest of the scan that is being bound has failed. Other readers get their errors as usual.
	template <class WORK>
	static bool Attempt(ClientContext &context, WORK work) {
		auto errors = context.registered_state->Get<ManifestErrors>(ManifestErrors::KEY);
		if (!errors) {
			work();
			return true;
		}
		if (!errors->HasError()) {
			errors->Collect(work);
		}
		return !errors->HasError();
	}

	static unique_ptr<LocalTableFunctionState> InitAvro(ExecutionContext &context, TableFunctionInitInput &input,
	                                                    GlobalTableFunctionState *global) {
		unique_ptr<LocalTableFunctionState> local;
		Attempt(context.client, [&] { local = avro_init.load()(context, input, global); });
		return local;
	}

	static void ReadAvro(ClientContext &context, TableFunctionInput &input, DataChunk &output) {
		if (!Attempt(context, [&] { avro_read.load()(context, input, output); })) {
			output.SetCardinality(0);
		}
	}

	// Asks for a file beyond the last. Counting the files would refuse the formats of those that a filter excludes.
	static void WaitForManifests(const MultiFileList &files) {
		MultiFileListScanData position;
		position.current_file_idx = DConstants::INVALID_INDEX - 1;
		OpenFileInfo none;
		files.Scan(position, none);
	}

	static unique_ptr<FunctionData> BindWithMapping(ClientContext &context, TableFunctionBindInput &input,
	                                                vector<LogicalType> &types, vector<string> &names) {
		// The extension refuses a parameter that it does not know, and a plan that is bound again needs it.
		auto mapping = input.named_parameters.find(MappedNames::PARAMETER);
		if (mapping == input.named_parameters.end() || mapping->second.IsNull()) {
			return scan_bind.load()(context, input, types, names);
		}
		Value paths = mapping->second;
		input.named_parameters.erase(mapping);
		auto bound = scan_bind.load()(context, input, types, names);
		input.named_parameters[MappedNames::PARAMETER] = paths;
		auto &data = bound->Cast<MultiFileBindData>();
		data.interface = make_uniq<NumberingInterface>(std::move(data.interface), MappedNames(paths));
		return bound;
	}

	static unique_ptr<FunctionData> BindScan(ClientContext &context, TableFunctionBindInput &input,
	                                         vector<LogicalType> &types, vector<string> &names) {
		auto errors = context.registered_state->GetOrCreate<ManifestErrors>(ManifestErrors::KEY);
		unique_ptr<FunctionData> result;
		errors->Collect([&] {
			// If this throws, the destructor waits for the tasks, which still need the state.
			auto bound = BindWithMapping(context, input, types, names);
			WaitForManifests(*bound->Cast<MultiFileBindData>().file_list);
			result = std::move(bound);
		});
		context.registered_state->Remove(ManifestErrors::KEY);
		if (errors->HasError()) {
			errors->ThrowException();
		}
		return result;
	}
};

} // namespace lbx::lakes

// DuckDB matches a file's columns by field id only up to the first one without an id, and reads all later ones as NULL.
// An Iceberg file without ids gets them from the table's name mapping, which may lack some of its columns. Those are
// given an id that no table has, before the extension applies the mapping to the others.
#pragma once
#include "duckdb/common/multi_file/multi_file_function.hpp"

namespace lbx::lakes {
using namespace duckdb;

// The names that a mapping has ids for, each behind the names of what it is in. Case is ignored, as by the extension.
class MappedNames {
public:
	// Of iceberg_scan. Its value is a list of such paths.
	static constexpr const char *PARAMETER = "lbx_mapped_names";

	static LogicalType Type() { return LogicalType::LIST(LogicalType::LIST(LogicalType::VARCHAR)); }

	explicit MappedNames(const Value &list) {
		for (auto &names : ListValue::GetChildren(list)) {
			vector<string> path;
			for (auto &name : ListValue::GetChildren(names)) {
				path.push_back(StringUtil::Lower(name.ToString()));
			}
			paths.insert(std::move(path));
		}
	}

	// Without a mapping, a file without ids would give a row of NULLs for each of its own.
	void RequireReadable(const BaseFileReader &file) const {
		auto has_id = [](const MultiFileColumnDefinition &column) { return !column.identifier.IsNull(); };
		if (paths.empty() && std::none_of(file.columns.begin(), file.columns.end(), has_id)) {
			throw InvalidInputException("the data file %s has no field ids, and its table has no name mapping: set the "
			                            "table's property schema.name-mapping.default",
			                            file.GetFileName());
		}
	}

	void NumberOthers(vector<MultiFileColumnDefinition> &columns, LogicalTypeId parent,
	                  const vector<string> &above) const {
		for (auto &column : columns) {
			if (!column.identifier.IsNull()) {
				continue;
			}
			// A map's key and value are in a structure that mappings do not name.
			if (parent == LogicalTypeId::MAP) {
				NumberOthers(column.children, LogicalTypeId::STRUCT, above);
				continue;
			}
			auto path = above;
			path.push_back(parent == LogicalTypeId::LIST ? "element" : StringUtil::Lower(column.name));
			if (paths.count(path)) {
				NumberOthers(column.children, column.type.id(), path);
			} else if (parent != LogicalTypeId::LIST) {
				column.identifier = Value::INTEGER(UNUSED_ID);
			}
		}
	}

private:
	static constexpr int32_t UNUSED_ID = -1;

	set<vector<string>> paths;
};

// Stands in for the interface of a bound scan, and changes only the readers that it creates.
class NumberingInterface final : public MultiFileReaderInterface {
public:
	NumberingInterface(unique_ptr<MultiFileReaderInterface> inner_p, MappedNames mapped_p)
		: inner(std::move(inner_p)), mapped(std::move(mapped_p)) {}

	shared_ptr<BaseFileReader> CreateReader(ClientContext &context, GlobalTableFunctionState &state,
	                                        BaseUnionData &file, const MultiFileBindData &data) override {
		return Numbered(inner->CreateReader(context, state, file, data));
	}
	shared_ptr<BaseFileReader> CreateReader(ClientContext &context, GlobalTableFunctionState &state,
	                                        const OpenFileInfo &file, idx_t index,
	                                        const MultiFileBindData &data) override {
		return Numbered(inner->CreateReader(context, state, file, index, data));
	}
	shared_ptr<BaseFileReader> CreateReader(ClientContext &context, const OpenFileInfo &file,
	                                        BaseFileReaderOptions &options,
	                                        const MultiFileOptions &file_options) override {
		return Numbered(inner->CreateReader(context, file, options, file_options));
	}
	unique_ptr<MultiFileReaderInterface> Copy() override {
		return make_uniq<NumberingInterface>(inner->Copy(), mapped);
	}

	unique_ptr<BaseFileReaderOptions> InitializeOptions(ClientContext &context,
	                                                    optional_ptr<TableFunctionInfo> info) override {
		return inner->InitializeOptions(context, info);
	}
	bool ParseCopyOption(ClientContext &context, const string &key, const vector<Value> &values,
	                     BaseFileReaderOptions &options, vector<string> &names, vector<LogicalType> &types) override {
		return inner->ParseCopyOption(context, key, values, options, names, types);
	}
	bool ParseOption(ClientContext &context, const string &key, const Value &value, MultiFileOptions &file_options,
	                 BaseFileReaderOptions &options) override {
		return inner->ParseOption(context, key, value, file_options, options);
	}
	unique_ptr<TableFunctionData> InitializeBindData(MultiFileBindData &data,
	                                                 unique_ptr<BaseFileReaderOptions> options) override {
		return inner->InitializeBindData(data, std::move(options));
	}
	void BindReader(ClientContext &context, vector<LogicalType> &types, vector<string> &names,
	                MultiFileBindData &data) override {
		inner->BindReader(context, types, names, data);
	}
	void GetBindInfo(const TableFunctionData &data, BindInfo &info) override { inner->GetBindInfo(data, info); }
	optional_idx MaxThreads(const MultiFileBindData &data, const MultiFileGlobalState &state,
	                        FileExpandResult files) override {
		return inner->MaxThreads(data, state, files);
	}
	unique_ptr<GlobalTableFunctionState> InitializeGlobalState(ClientContext &context, MultiFileBindData &data,
	                                                           MultiFileGlobalState &state) override {
		return inner->InitializeGlobalState(context, data, state);
	}
	unique_ptr<LocalTableFunctionState> InitializeLocalState(ExecutionContext &context,
	                                                         GlobalTableFunctionState &state) override {
		return inner->InitializeLocalState(context, state);
	}
	void FinishReading(ClientContext &context, GlobalTableFunctionState &global,
	                   LocalTableFunctionState &local) override {
		inner->FinishReading(context, global, local);
	}
	unique_ptr<NodeStatistics> GetCardinality(ClientContext &context, const MultiFileBindData &data,
	                                          idx_t files) override {
		return inner->GetCardinality(context, data, files);
	}
	void GetVirtualColumns(ClientContext &context, MultiFileBindData &data, virtual_column_map_t &result) override {
		inner->GetVirtualColumns(context, data, result);
	}

private:
	shared_ptr<BaseFileReader> Numbered(shared_ptr<BaseFileReader> reader) const {
		mapped.RequireReadable(*reader);
		mapped.NumberOthers(reader->columns, LogicalTypeId::STRUCT, {});
		return reader;
	}

	unique_ptr<MultiFileReaderInterface> inner;
	MappedNames mapped;
};

} // namespace lbx::lakes

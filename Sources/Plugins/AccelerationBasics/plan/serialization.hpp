// Plans, expressions and rows in DuckDB's binary format.
#pragma once
#include "Plugins/DuckDBScan/engine.hpp"
#include "duckdb/common/serializer/binary_deserializer.hpp"
#include "duckdb/common/serializer/binary_serializer.hpp"
#include "duckdb/common/serializer/memory_stream.hpp"

namespace lbx {

template <class T>
void WriteObject(duckdb::MemoryStream &stream, const T &object) {
	duckdb::SerializationOptions options;
	options.serialization_compatibility = duckdb::SerializationCompatibility::Latest();
	duckdb::BinarySerializer::Serialize(object, stream, options);
}

template <class T>
unique_ptr<T> ReadObject(duckdb::MemoryStream &stream, ClientContext &context) {
	duckdb::bound_parameter_map_t parameters;
	return duckdb::BinaryDeserializer::Deserialize<T>(stream, context, parameters);
}

} // namespace lbx

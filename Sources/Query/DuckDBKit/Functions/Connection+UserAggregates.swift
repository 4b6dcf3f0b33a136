// User-defined aggregates in DuckDB. The state of a group is one pointer to a box with its accumulator.
package import Base
internal import CDuckDB
internal import Columnar
internal import Synchronization

extension Database {
    package func aggregate(named name: String) -> AggregateFunction? { aggregates.withLock { $0[name] } }
}

extension Connection {
    /// Adds an aggregate to the instance. Its name must be new: streams resolve aggregates by name alone.
    package func register(_ function: AggregateFunction) throws(LeibrixError) {
        try function.validate()
        let namesakes = try rows("SELECT 1 FROM duckdb_functions() WHERE function_name = $1", [.string(function.name)])
        guard namesakes.isEmpty else {
            throw LeibrixError(
                .duplicateObject, "function \"\(function.name)\" already exists", hint: "Rename the aggregate.")
        }
        var made: duckdb_aggregate_function? = unsafe duckdb_create_aggregate_function()
        defer { unsafe duckdb_destroy_aggregate_function(&made) }
        unsafe duckdb_aggregate_function_set_name(made, function.name)
        for parameter in function.parameters {
            let type = LogicalType(parameter)
            unsafe duckdb_aggregate_function_add_parameter(made, type.handle)
        }
        let returns = LogicalType(function.returns)
        unsafe duckdb_aggregate_function_set_return_type(made, returns.handle)
        unsafe duckdb_aggregate_function_set_special_handling(made)
        unsafe duckdb_aggregate_function_set_extra_info(made, Unmanaged.passRetained(Box(function)).toOpaque()) {
            unsafe Unmanaged<Box<AggregateFunction>>.fromOpaque($0!).release()
        }
        unsafe duckdb_aggregate_function_set_functions(
            made, { _ in idx_t(MemoryLayout<UInt>.size) }, initializeState, updateStates, mergeStates, finishStates)
        unsafe duckdb_aggregate_function_set_destructor(made) { states, count in
            for index in 0..<Int(count) { unsafe reference(in: states![index]).release() }
        }
        unsafe lbx_aggregate_flatten_updates(made)
        guard unsafe duckdb_register_aggregate_function(handle, made) == DuckDBSuccess else {
            throw LeibrixError(.internal, "aggregate \(function.name) cannot be registered")
        }
        database.aggregates.withLock { $0[function.name] = function }
    }
}

private final class Box<Content> {
    var content: Content
    init(_ content: Content) { self.content = content }
}

private typealias States = UnsafeMutablePointer<duckdb_aggregate_state?>?

private func reference(in state: duckdb_aggregate_state?) -> Unmanaged<Box<any Accumulator>> {
    unsafe Unmanaged.fromOpaque(state!.pointee.internal_ptr)
}

private func box(_ states: States, _ index: Int) -> Box<any Accumulator> {
    unsafe reference(in: states![index]).takeUnretainedValue()
}

private func declaration(_ info: duckdb_function_info?) -> AggregateFunction {
    unsafe Unmanaged<Box<AggregateFunction>>.fromOpaque(duckdb_aggregate_function_get_extra_info(info))
        .takeUnretainedValue().content
}

private func initializeState(_ info: duckdb_function_info?, _ state: duckdb_aggregate_state?) {
    let empty: Box<any Accumulator> = unsafe Box(declaration(info).accumulator.init())
    unsafe state!.pointee.internal_ptr = Unmanaged.passRetained(empty).toOpaque()
}

private func updateStates(_ info: duckdb_function_info?, _ chunk: duckdb_data_chunk?, _ states: States) {
    let columns = unsafe declaration(info).parameters.map { DataType.Field("", $0) }
    let batch = unsafe DataChunk.batch(over: chunk!, columns, owner: nil)
    do {
        for row in 0..<batch.rowCount where batch.columns.allSatisfy({ $0.isValid(row) }) {
            try unsafe box(states, row).content.add(batch.row(row))
        }
    } catch {
        unsafe duckdb_aggregate_function_set_error(info, error.codedText)
    }
}

private func mergeStates(_ info: duckdb_function_info?, _ sources: States, _ targets: States, _ count: idx_t) {
    do {
        for index in 0..<Int(count) {
            try unsafe box(targets, index).content.merge(erased: box(sources, index).content)
        }
    } catch {
        unsafe duckdb_aggregate_function_set_error(info, error.codedText)
    }
}

private func finishStates(
    _ info: duckdb_function_info?, _ states: States, _ output: duckdb_vector?, _ count: idx_t, _ offset: idx_t
) {
    let function = unsafe declaration(info)
    let writer = unsafe VectorWriter(output!, function.returns)
    do {
        for index in 0..<Int(count) {
            try writer.write(function.result(of: unsafe box(states, index).content), at: Int(offset) + index)
        }
    } catch {
        unsafe duckdb_aggregate_function_set_error(info, error.codedText)
    }
}

// Lookups of tasks. Tables, datasets and lookup tables are at the home: a task asks there by key, behind a cache of its
// own, and logs the answers as any host does.
internal import Base
internal import Columnar
internal import Connectors
internal import DuckDBKit
internal import Platform
internal import StreamEngine
internal import TaskProtocol

final class HomeLookup: LookupConnector {
    private let origin: String
    /// Which of a query's `lookups`; nil for a lookup table.
    private let input: Int?
    private let columns: [DataType.Field]
    private let channel: Lock<any HomeChannel>

    private init(origin: String, input: Int?, columns: [DataType.Field], channel: any HomeChannel) {
        (self.origin, self.input, self.columns) = (origin, input, columns)
        self.channel = Lock(channel)
    }

    /// What stands for a lookup table, or for a query's table or dataset; nil in a host that is no task.
    static func table(for object: StreamObject, input: Int? = nil, _ host: StreamHost) throws(LeibrixError)
        -> LookupTable?
    {
        guard let task = host.configuration.taskRole?.task else { return nil }
        let columns = input.map { object.lookups[$0].columns } ?? object.columns
        let ttlMicros = object.sharding?.copy?.cachesLookups == false ? 0 : TaskLimits.lookupTTLMicros
        return try LookupTable(
            HomeLookup(origin: object.origin, input: input, columns: columns, channel: task.connect(false)),
            columns: columns, settings: .onDemand(bytesMax: TaskLimits.lookupBytesMax, ttlMicros: ttlMicros),
            clock: host.configuration.clock, directory: nil)
    }

    func rows(columns wanted: [Int], keys: [[Value]]?) throws(LeibrixError) -> [[Value]] {
        guard let keys else { throw LeibrixError(.internal, "a task asks for rows by key alone") }
        var bytes: [UInt8] = []
        BatchCoding.append(Batch.rows(keys, wanted.map { columns[$0] }), to: &bytes)
        let body: JSON = [
            "origin": .string(origin), "input": .optional(input.map { Int64($0) }),
            "columns": .array(wanted.map { .integer(Int64($0)) }),
        ]
        let answer: JSON
        do throws(LeibrixError) {
            let message = TaskMessage.encode(.lookup, body, bytes)
            answer = try channel.withLock { (channel) throws(LeibrixError) in try channel.call(message) }
        } catch {
            // Rows wait for a home that is away, as for any lookup table.
            throw LeibrixError(.sourceUnavailable, "the home does not answer lookups: \(error.message)")
        }
        if let code = answer["code"]?.string {
            throw LeibrixError(ErrorCode(rawValue: code), answer["error"]?.string ?? "")
        }
        guard let coded = answer["rows"]?.string.flatMap({ Base64.decode($0) }) else { throw TaskMessage.unreadable }
        var offset = 0
        let batch = try BatchCoding.read(coded, at: &offset, types: columns.map(\.type))
        return (0..<batch.rowCount).map(batch.row)
    }

    /// The home's side. Blocks.
    static func answer(_ message: TaskMessage, _ home: TaskHome) throws(LeibrixError) -> JSON {
        let object = try home.object(message.body["origin"])
        let (source, columns) = try source(of: object, input: message.body["input"]?.integer.map { Int($0) }, home)
        let wanted = (message.body["columns"]?.array ?? []).compactMap(\.integer).map { Int($0) }
        guard wanted.allSatisfy(columns.indices.contains) else { throw TaskMessage.unreadable }
        var offset = 0
        let keys = try BatchCoding.read(message.bytes, at: &offset, types: wanted.map { columns[$0].type })
        var bytes: [UInt8] = []
        do throws(LeibrixError) { BatchCoding.append(try source.lookUp(keys, columns: wanted).rows, to: &bytes) } catch
        {
            return ["code": .string(error.code.rawValue), "error": .string(error.message)]
        }
        return ["rows": .string(Base64.encode(bytes))]
    }

    private static func source(of object: StreamObject, input: Int?, _ home: TaskHome) throws(LeibrixError)
        -> (any LookupSource, [DataType.Field])
    {
        guard let input else {
            guard let table = home.host.state.withLock({ $0.lookupTables[object.name] }) else {
                throw LeibrixError(
                    .notReady, "lookup table \"\(object.name)\" has no connector", hint: "Create it again.")
            }
            return (table, object.columns)
        }
        guard let asked = object.lookups.dropFirst(max(input, 0)).first else { throw TaskMessage.unreadable }
        guard let lookup = home.host.lookups.lookup(named: asked.source(of: object.name)) else {
            throw LeibrixError(.notReady, "\"\(object.name)\" is not running at its home", hint: "See leibrix.streams.")
        }
        return (lookup.source, asked.columns)
    }
}

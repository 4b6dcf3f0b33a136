public import Base
public import Catalog
public import Columnar
package import Confinement
public import Platform

/// What a statement says of a source's or sink's connector: `FROM KIND (options) FORMAT format`.
public struct ConnectorSpec: Sendable {
    /// The source's or sink's name.
    public var name: String
    /// The connector's, without regard to case.
    public var kind: String
    public var options: [SpecOption]
    /// FORMAT's name; nil where the statement has none.
    public var format: String?
    /// The source's columns, or those of the stream a sink takes.
    public var columns: [DataType.Field]
    /// The column of a source's watermark.
    public var eventTime: String?

    public init(name: String, kind: String, options: [SpecOption] = [], format: String? = nil, columns: [DataType.Field]) {
        self.name = name
        self.kind = kind
        self.options = options
        self.format = format
        self.columns = columns
    }
}

/// What the host gives connectors.
public struct ConnectorContext: Sendable {
    /// Where bad records of sources that say nothing else go, as NAME.jsonl; nil: they are counted and the last is shown.
    public var deadLetterFolder: String?
    /// Checkpoints are made: sinks show rows when one is durable. Without, they show them at once.
    public var hasCheckpoints = false
    /// The source or sink is made by a statement, and not again after a restart: files that are there are somebody else's.
    public var isNew = true
    /// The stream a sink takes may take rows back.
    public var hasChanges = false
    /// What `${NAME}` in options stands for.
    public var variables: [String: String] = [:]
    /// The same in options that are secrets (`SpecOption.isSecret`), and there alone.
    public var secrets: [String: String] = [:]
    /// nil: every place may be named.
    public var checkPlace: PlaceCheck?
    /// Formats the host has an engine for, by name in lower case (`parquet`).
    public var tableFormats: [String: any TableFileFormat] = [:]
    public var clock = Clock.system
    package var memory = ConnectorMemory()
    /// The addresses that the tenant may connect to at the moment; nil: all.
    package var addressPolicy: @Sendable () -> AddressPolicy? = { nil }
    /// The server's own AWS keys, by the names of a catalog's options, if the tenant may use them now. Blocks.
    package var awsCredentials: (@Sendable () throws(LeibrixError) -> [String: String])?
    /// The connector is made again and used only through its `ConnectorAccess`: a place that was withdrawn stops it,
    /// and does not keep it from being made.
    package var defersPlaceCheck = false
    /// Set for a source with shards.
    package var shard: SourceShard?
    /// A sink's input never has two rows with one key, and retracts a row before it changes it.
    package var hasUniqueKey = false
    /// A sink's rows replace each other, so a delete ends its key whatever its other values are.
    package var deletesByKey: Bool = false
    /// By a sink's column: a name for the table's column that it shows, which stays when that is renamed.
    package var columnOrigins: [String: String] = [:]

    public init() {}
}

extension ConnectorSpec {
    /// The options with their variables replaced, all of whose places may be named.
    func expanded(_ context: ConnectorContext) throws(LeibrixError) -> [SpecOption] {
        let all = context.secrets.merging(context.variables) { $1 }
        var result: [SpecOption] = []
        for var option in options {
            // What a release made that put secrets everywhere goes on, but for generated rows, which anybody may read.
            let takesSecrets = SpecOption.isSecret(option.name) || (!context.isNew && !option.name.hasPrefix("fields."))
            if case .string(let text) = option.value { option.value = .string(try ConfigVariables.expand(text, takesSecrets ? all : context.variables)) }
            result.append(option)
        }
        if let check = context.checkPlace, !context.defersPlaceCheck { try checkPlaces(of: result, check) }
        return result
    }
}

/// `${NAME}` in texts. `$${` stands for `${` itself.
public enum ConfigVariables {
    /// Throws `streamConfiguration` for a name that is not set and a brace that is not closed.
    public static func expand(_ text: String, _ variables: [String: String]) throws(LeibrixError) -> String {
        var result = ""
        var rest = text[...]
        while let dollar = rest.firstIndex(of: "$") {
            result += rest[..<dollar]
            rest = rest[dollar...]
            if rest.hasPrefix("$${") {
                result += "${"
                rest = rest.dropFirst(3)
            } else if rest.hasPrefix("${") {
                guard let close = rest.firstIndex(of: "}") else {
                    throw LeibrixError(.streamConfiguration, "\"\(text)\" opens a variable and does not close it", hint: "Write ${NAME}, or $${ for the characters themselves.")
                }
                let name = String(rest[rest.index(rest.startIndex, offsetBy: 2)..<close])
                guard let value = variables[name] else {
                    throw LeibrixError(
                        .streamConfiguration, "the variable ${\(name)} is not set",
                        hint: "A server's variables stand in options that are secrets, such as password, and belong to the tenants that were given them.")
                }
                result += value
                rest = rest[rest.index(after: close)...]
            } else {
                result += "$"
                rest = rest.dropFirst()
            }
        }
        return result + rest
    }
}

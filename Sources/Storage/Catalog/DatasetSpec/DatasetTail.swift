public import Base

/// The table that has a dataset's newest rows until the dataset serves them. Both have the column `_topic_offset`.
public struct DatasetTail: Sendable, Hashable {
    public static let column = "_topic_offset"

    /// As the option has it: `table` or `schema.table`.
    public let text: String

    public init(_ text: String) { self.text = text }

    /// Throws `undefinedRelation`, `undefinedColumn` and `invalidOption`.
    public func table(in catalog: TableCatalog) throws(LeibrixError) -> TableDefinition {
        let parts = text.split(separator: ".", maxSplits: 1).map { String($0) }
        let found = parts.count == 2 ? catalog.table(schema: parts[0], name: parts[1]) : nil
        guard let table = found ?? catalog.table(schema: TableCatalog.publicSchema, name: text) else {
            throw LeibrixError(
                .undefinedRelation, "the tail table \"\(text)\" does not exist",
                hint: "Option \"tail\" takes 'table' or 'schema.table'.")
        }
        guard table.mirror == nil, !table.isTemporary else {
            throw LeibrixError(
                .invalidOption, "a mirror or a temporary table cannot be a tail", hint: "Name the table of a sink.")
        }
        guard table.position(ofColumn: Self.column) != nil else {
            throw LeibrixError(
                .undefinedColumn, "the tail table \"\(text)\" has no column \(Self.column)",
                hint: "Declare \(Self.column) bigint in the Kafka source and in the table.")
        }
        return table
    }
}

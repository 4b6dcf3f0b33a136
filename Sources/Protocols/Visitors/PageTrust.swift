internal import Base

/// What a page's session is told of its next statement: the parts of its aggregate that were published with the page,
/// and so were not written by the visitor.
public struct PageTrust: Sendable {
    /// The session keeps it in this setting, which counts only with a page's token. Such a token cannot SET.
    public static let settingName: String = "embed.page_trust"

    /// All that the statement may name.
    public let relations: [(schema: String, name: String)]
    public let hasPublishedKeys: Bool
    public let hasPublishedMeasures: Bool

    public init(relations: [(schema: String, name: String)], keys: Bool, measures: Bool) {
        self.relations = relations
        hasPublishedKeys = keys
        hasPublishedMeasures = measures
    }

    public init?(setting: String) {
        guard let list = (try? JSON.parse(setting))?.array, list.count >= 2 else { return nil }
        let names: [[String]] = list.dropFirst(2).map { ($0.array ?? []).compactMap { $0.string } }
        guard names.allSatisfy({ $0.count == 2 }) else { return nil }
        self.init(
            relations: names.map { (schema: $0[0], name: $0[1]) }, keys: list[0].bool == true,
            measures: list[1].bool == true)
    }

    public var setting: String {
        let flags: [JSON] = [.bool(hasPublishedKeys), .bool(hasPublishedMeasures)]
        let names: [JSON] = relations.map { JSON.array([.string($0.schema), .string($0.name)]) }
        return JSON.array(flags + names).text()
    }
}

public import Base

/// What a worker has of one part.
public struct PartStatus: Sendable, Hashable {
    /// The id of its newest whole copy.
    public var copy: String
    public var isServing: Bool

    public init(copy: String, isServing: Bool = false) {
        self.copy = copy
        self.isServing = isServing
    }

    public static func json(_ parts: [HomeID: PartStatus]) -> JSON {
        .array(
            parts.sorted { $0.key < $1.key }.map { home, status -> JSON in
                [
                    "tenant": .string(home.tenant), "part": .optional(home.part?.text), "copy": .string(status.copy),
                    "serving": .bool(status.isServing),
                ]
            })
    }

    /// Parts of a kind that this release does not know are left out.
    public static func all(in json: JSON?) -> [HomeID: PartStatus] {
        var parts: [HomeID: PartStatus] = [:]
        for item in json?.array ?? [] {
            guard let tenant = item["tenant"]?.string, let part = HomePart(item["part"]?.string ?? ""),
                let copy = item["copy"]?.string
            else { continue }
            parts[HomeID(tenant, part)] = PartStatus(copy: copy, isServing: item["serving"]?.bool ?? false)
        }
        return parts
    }
}

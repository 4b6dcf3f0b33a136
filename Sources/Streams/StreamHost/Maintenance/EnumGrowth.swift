package import Catalog
internal import Columnar

/// The enum types to which a commit adds labels. A stream's implicit casts have their labels spelled out.
package struct EnumGrowth: Sendable {
    private var spellings: [(old: String, new: String, unaffected: Set<String>)] = []
    /// The streams that cast to one of the types.
    package var readers: Set<String> = []

    package init() {}

    /// `streams` names those in which the same labels mean another type.
    package mutating func add(from old: TypeDefinition, to new: TypeDefinition, except streams: Set<String>) {
        spellings.append((old.storedType.base.description, new.storedType.base.description, streams))
    }

    package var isEmpty: Bool { spellings.isEmpty }

    func affecting(_ stream: String) -> EnumGrowth {
        var part: EnumGrowth = self
        part.spellings.removeAll { $0.unaffected.contains(stream) }
        return part
    }

    func applied(to sql: String) -> String { spellings.reduce(sql) { $0.replacing($1.old, with: $1.new) } }
}

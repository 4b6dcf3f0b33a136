package import Columnar

extension Value {
    /// About what it takes in memory, with its place in an array.
    package var memoryBytes: Int {
        switch self {
        case .string(let text): 48 + text.utf8.count
        case .blob(let bytes): 48 + bytes.count
        case .list(let items): 48 + items.memoryBytes
        case .structure(let fields): fields.reduce(48) { $0 + 16 + $1.value.memoryBytes }
        case .map(let entries): entries.reduce(48) { $0 + $1.key.memoryBytes + $1.value.memoryBytes }
        default: 48
        }
    }
}

extension [Value] {
    package var memoryBytes: Int { reduce(0) { $0 + $1.memoryBytes } }
}

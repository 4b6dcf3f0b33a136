internal import Catalog

/// The mark of a READY set. Workers take two copies for the same load only if their marks are equal.
///
/// A source without snapshots may give one mark for different rows: PostgreSQL's statistics lag by seconds. In a
/// cluster the set's mark then has a digest of its rows too.
struct LoadMark: Sendable, Equatable {
    private static let label: String = " digest "
    private static let digestLength: Int = 32

    /// What the source said.
    let source: String
    let revision: Int64
    /// 32 hexadecimal digits.
    var digest: String?

    init(_ text: String) {
        let (rest, revision) = DatasetSpec.parts(ofMark: text)
        let hasDigest: Bool = rest.dropLast(Self.digestLength).hasSuffix(Self.label)
        source = hasDigest ? String(rest.dropLast(Self.digestLength + Self.label.count)) : rest
        digest = hasDigest ? String(rest.suffix(Self.digestLength)) : nil
        self.revision = revision
    }

    /// The revision comes last, where every release looks for it.
    var text: String {
        source + (digest.map { Self.label + $0 } ?? "") + (revision == 0 ? "" : " revision \(revision)")
    }

    var withoutDigest: String {
        var mark = self
        mark.digest = nil
        return mark.text
    }

    static func digest(_ bits: SipHash.Result) -> String {
        [bits.x, bits.y].map {
            String(repeating: "0", count: $0.leadingZeroBitCount / 4) + ($0 == 0 ? "" : String($0, radix: 16))
        }
        .joined()
    }
}

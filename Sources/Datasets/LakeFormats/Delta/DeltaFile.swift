package import Base
internal import Catalog

/// A data file of a Delta table, as its `add` action describes it.
package struct DeltaFile: Sendable {
    /// As the log spells it: whole, or relative to the table's folder, with escapes.
    package let path: String
    package let bytes: Int64?
    package let modifiedMS: Int64?
    /// As the log has it; nil without one.
    package let vector: JSON?
    /// By the columns' physical names.
    package let partitionValues: JSON?
    /// JSON text.
    package let statistics: String?

    package init?(_ add: JSON) {
        guard let path = add["path"]?.string else { return nil }
        self.path = path
        bytes = add["size"]?.integer
        modifiedMS = add["modificationTime"]?.integer
        // A checkpoint has the member for every file. The literal `nil` would be JSON's null here.
        vector = add["deletionVector"].flatMap { $0.isNull ? Optional<JSON>.none : $0 }
        partitionValues = add["partitionValues"] ?? add["partitionValues_parsed"]
        statistics = add["stats"]?.string ?? add["stats_parsed"].flatMap { $0.isNull ? nil : $0.text() }
    }

    /// The path as files are named: whole, and without escapes.
    package func location(in folder: String) -> String {
        let name = PercentEncoding.lenientlyDecoded(path)
        for scheme in ["file://localhost/", "file:///", "file:/"] where name.hasPrefix(scheme) {
            return String(name.dropFirst(scheme.count - 1))
        }
        return Place.isWhole(name) ? name : "\(folder)/\(name)"
    }

    /// An empty text is NULL, by the protocol.
    package func partitionValue(_ stored: String) -> JSON {
        partitionValues?[stored].map { $0 == .string("") ? .null : $0 } ?? .null
    }
}

extension DeltaFile {
    /// In the log itself, at a path, or in the table's folder under a prefix and a UUID.
    package func vectorPlace(in folder: String) throws(LeibrixError) -> DeletionVector.Place? {
        guard let vector, let text = vector["pathOrInlineDv"]?.string else { return nil }
        let offset = Int(vector["offset"]?.integer ?? 1)
        switch vector["storageType"]?.string {
        case "i": return .inline(try z85(text[...]))
        case "p": return .file(PercentEncoding.lenientlyDecoded(text), offset: offset)
        default:
            let digits = try z85(text.suffix(20)).enumerated().map {
                ([4, 6, 8, 10].contains($0) ? "-" : "") + String(Int($1) + 256, radix: 16).dropFirst()
            }
            let prefix = text.count > 20 ? "\(text.dropLast(20))/" : ""
            return .file("\(folder)/\(prefix)deletion_vector_\(digits.joined()).bin", offset: offset)
        }
    }

    /// Four bytes as five digits to the base 85.
    private func z85(_ text: Substring) throws(LeibrixError) -> [UInt8] {
        let alphabet = Array(
            "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#".utf8)
        var cursor = ByteCursor(ArraySlice(text.utf8), name: "the deletion vector of \(path)")
        var bytes: [UInt8] = []
        while !cursor.rest.isEmpty {
            let digits = try cursor.bytes(5).compactMap(alphabet.firstIndex)
            guard digits.count == 5 else { throw cursor.damaged }
            let word = digits.reduce(0) { $0 * 85 + $1 }
            for shift in [24, 16, 8, 0] { bytes.append(UInt8(truncatingIfNeeded: word >> shift)) }
        }
        return bytes
    }
}

internal import Base

enum WorkspaceName {
    /// A name must fit one line, and one segment of a URL's path, where clients resolve `.` and `..`.
    static func check(_ name: String) throws(LeibrixError) {
        let hasControls = name.unicodeScalars.contains { $0.properties.generalCategory == .control }
        let isBlank = name.allSatisfy { $0 == " " || $0 == "." }
        guard isBlank || hasControls || name.utf8.count > WorkspaceLimits.nameBytesMax else { return }
        throw LeibrixError(
            .invalidName, "the name is blank, too long, or has a control character",
            hint: "A name is one line of up to \(WorkspaceLimits.nameBytesMax) bytes.")
    }

    /// Any name as a part of a key or a path. Swift compares strings by their Unicode normal form; the store does not.
    static func hexadecimal(_ name: String) -> String {
        name.utf8.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}

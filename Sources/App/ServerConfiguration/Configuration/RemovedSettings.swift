internal import Base

/// Settings of earlier releases, which are refused with their upgrade step.
enum RemovedSettings {
    private static let replacements: [String: String] = [
        "packed_segments": "New segments are always packed, and stored ones stay readable.",
        "replicated_incremental_checkpoints": "Checkpoints of streams are always incremental.",
    ]

    /// `spelling` is a name in a file, a flag or a variable. Returns nil if it is not of a removed setting.
    static func refusal(of spelling: String, in place: String? = nil) -> LeibrixError? {
        let prefix: String = ["--", "LEIBRIX_"].first(where: spelling.hasPrefix) ?? ""
        let name = String(spelling.dropFirst(prefix.count).lowercased().map { $0 == "-" ? "_" : $0 })
        return replacements[name].map {
            LeibrixError(.configuration, "\(spelling) was removed in 0.9", detail: place, hint: "Leave it out. \($0)")
        }
    }
}

/// One state of a spread dataset: the source's snapshot, and where `retain` begins its window. Workers' clocks differ,
/// so the window is part of the mark on which they agree.
struct SpreadMark: Sendable, Equatable {
    private static let prefix: String = "since "

    let source: String
    let sinceMS: Int64?

    init(source: String, sinceMS: Int64?) { (self.source, self.sinceMS) = (source, sinceMS) }

    init(_ text: String) {
        let words = text.split(separator: " ", maxSplits: 2, omittingEmptySubsequences: false)
        sinceMS = text.hasPrefix(Self.prefix) && words.count == 3 ? Int64(words[1]) : nil
        source = sinceMS == nil ? text : String(words[2])
    }

    var text: String { sinceMS.map { "\(Self.prefix)\($0) \(source)" } ?? source }
}

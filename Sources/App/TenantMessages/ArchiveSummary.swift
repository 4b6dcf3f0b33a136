package import Archive
package import Base

/// Of all databases of a process.
package struct ArchiveSummary: Sendable {
    private static var sums: [WritableKeyPath<Self, Int>] {
        [\.failing, \.backlogBytes, \.droppedBytes, \.gaps, \.damagedObjects]
    }

    package var lagMS = 0
    package var failing = 0
    package var backlogBytes = 0
    package var droppedBytes = 0
    package var gaps = 0
    package var damagedObjects = 0

    package init() {}

    package init(_ status: ArchiveStatus) {
        let figures = status.figures
        (lagMS, failing, backlogBytes) = (status.lagMS, min(figures.failures, 1), figures.backlogBytes)
        (droppedBytes, damagedObjects) = (figures.droppedBytes, figures.damagedObjects)
        gaps = figures.gapMicros == nil ? 0 : 1
    }

    package init(json: JSON?) {
        for (field, number) in zip([\Self.lagMS] + Self.sums, json?.array ?? []) {
            self[keyPath: field] = Int(number.integer ?? 0)
        }
    }

    package var json: JSON { .array(([\Self.lagMS] + Self.sums).map { .integer(Int64(self[keyPath: $0])) }) }

    package static func + (left: Self, right: Self) -> Self {
        var sum = left
        sum.lagMS = max(left.lagMS, right.lagMS)
        for field in sums { sum[keyPath: field] += right[keyPath: field] }
        return sum
    }
}

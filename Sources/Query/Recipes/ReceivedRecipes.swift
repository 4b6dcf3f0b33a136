package import Base
internal import QueryChecks

/// What other workers have learned for one tenant, in case this one takes their statements over. It has the bounds of
/// one file, however many they are.
package struct ReceivedRecipes: Sendable {
    private struct Entry: Sendable {
        let recipe: Recipe
        let ranAtHome: Bool
        let bytes: Int
    }

    /// The most beneficial first.
    private var entries: [Entry] = []

    package init() {}

    /// For `add` at another worker. Those that do not fit are left out.
    package static func message(_ recipes: [Recipe]) -> JSON { RecipeFile.fitting(recipes.map(\.json)) }

    /// What cannot be read is skipped.
    package mutating func add(_ message: JSON, ranAtHome: Bool, atSeconds now: Int) {
        var byName: [ShapeName: Entry] = Dictionary(entries.map { ($0.recipe.name, $0) }) { $1 }
        for json in (message.array ?? []).prefix(RecipeLimits.recipesMax) {
            guard let recipe = Recipe(json: json) else { continue }
            let known: Entry? = byName[recipe.name]
            // A replica that got only a burst's overflow has learned less than the preferred one.
            let kept: Entry =
                known.flatMap { $0.recipe.supersedes(recipe) ? $0 : nil }
                ?? Entry(recipe: recipe, ranAtHome: ranAtHome, bytes: json.text().utf8.count)
            byName[recipe.name] = Entry(
                recipe: kept.recipe, ranAtHome: ranAtHome || known?.ranAtHome == true, bytes: kept.bytes)
        }
        var room: Int = RecipeLimits.savedBytesMax
        entries = []
        for entry in byName.values.sorted(by: { $0.recipe.benefit > $1.recipe.benefit })
        where entries.count < RecipeLimits.recipesMax && entry.bytes <= room && entry.recipe.isWorthKeeping(at: now) {
            entries.append(entry)
            room -= entry.bytes
        }
    }

    package func recipes(where isWanted: (Recipe, _ ranAtHome: Bool) -> Bool) -> [Recipe] {
        entries.filter { isWanted($0.recipe, $0.ranAtHome) }.map(\.recipe)
    }
}

extension Recipe {
    fileprivate func supersedes(_ other: Recipe) -> Bool {
        seenAtSeconds - other.seenAtSeconds > -RecipeLimits.resendSeconds && runs > other.runs
    }
}

package import QueryChecks

/// The recipes of one database's costliest repeated statements. No I/O and no clock.
package struct RecipeBook: Sendable {
    package struct Run {
        let nanos: Int
        let readsStoredSubquery: Bool
        let readsRollup: Bool

        package init(nanos: Int, readsStoredSubquery: Bool, readsRollup: Bool) {
            self.nanos = min(nanos, RecipeLimits.nanosMax / 2)
            (self.readsStoredSubquery, self.readsRollup) = (readsStoredSubquery, readsRollup)
        }
    }

    private var recipes: [Shape: Recipe]

    package init(_ saved: [Recipe] = []) {
        recipes = Dictionary(saved.prefix(RecipeLimits.recipesMax).map { ($0.name.shape, $0) }) { first, _ in first }
    }

    package func wants(_ run: Run, of shape: Shape) -> Bool {
        run.nanos >= RecipeLimits.nanosMin || run.readsStoredSubquery || run.readsRollup || recipes[shape] != nil
    }

    /// `describe` is called for a new shape.
    package mutating func add(
        _ run: Run, _ sample: Recipe.Sample, of shape: Shape, atSeconds now: Int,
        describe: () -> (name: ShapeName, settings: [String: String])
    ) {
        var recipe: Recipe = recipes.removeValue(forKey: shape) ?? makeRecipe(describe(), at: now)
        if !run.readsStoredSubquery {
            recipe.nanos = max(run.nanos, RecipeLimits.nanosMin)
        } else if recipe.runs == 0 {
            // It has never run without the rows, which other statements have earned.
            recipe.nanos = 2 * max(run.nanos, RecipeLimits.nanosMin)
        }
        if recipe.samples.last != sample { recipe.samples = recipe.samples.suffix(1) + [sample] }
        (recipe.runs, recipe.seenAtSeconds) = (min(recipe.runs + 1, RecipeLimits.runsMax), now)
        recipe.missedRuns = recipe.readsStoredSubquery && !run.readsStoredSubquery ? recipe.missedRuns + 1 : 0
        recipe.readsStoredSubquery =
            run.readsStoredSubquery || (recipe.readsStoredSubquery && recipe.missedRuns < RecipeLimits.missedRunsMax)
        recipe.readsRollup = run.readsRollup
        recipes[shape] = recipe
    }

    package mutating func remove(_ shape: Shape) { recipes[shape] = nil }

    /// The most beneficial first.
    package func worthKeeping(atSeconds now: Int) -> [Recipe] {
        recipes.values.filter { Self.isWorthKeeping($0, at: now) }.sorted { $0.benefit > $1.benefit }
    }

    private static func isWorthKeeping(_ recipe: Recipe, at now: Int) -> Bool {
        (recipe.runs > 1 || recipe.readsStoredSubquery) && now - recipe.seenAtSeconds < RecipeLimits.idleSecondsMax
    }

    /// Statements that ran once have a quarter of the places, so they neither push out a dashboard nor starve.
    private mutating func makeRecipe(_ new: (name: ShapeName, settings: [String: String]), at now: Int) -> Recipe {
        if recipes.count >= RecipeLimits.recipesMax {
            let unproven: [Shape: Recipe] = recipes.filter { !Self.isWorthKeeping($1, at: now) }
            let victim: Shape? =
                unproven.count >= RecipeLimits.recipesMax / 4
                ? unproven.min { $0.value.seenAtSeconds < $1.value.seenAtSeconds }?.key
                : recipes.filter { unproven[$0.key] == nil }.min { $0.value.benefit < $1.value.benefit }?.key
            if let victim { remove(victim) }
        }
        return Recipe(name: new.name, settings: new.settings)
    }
}

/** What the engine needs of vitest's `expect`, if that is loaded. */

/** The global key of vitest's `expect`. Reading it from there avoids a dependency on vitest. */
const VITEST_EXPECT = Symbol.for('expect-global')

const globals = globalThis as {
  readonly [VITEST_EXPECT]?: { getState(): { readonly assertionCalls: number }; soft: unknown }
}

export const countExpectCalls = (): number => globals[VITEST_EXPECT]?.getState().assertionCalls ?? 0

/** Makes vitest's `expect.soft` throw while `action` runs. Otherwise an expected failure would fail the vitest test. */
export function withoutSoftAssertions<T>(action: () => T): T {
  const expect = globals[VITEST_EXPECT]
  if (expect === undefined) return action()
  const { soft } = expect
  expect.soft = expect
  try {
    return action()
  } finally {
    expect.soft = soft
  }
}

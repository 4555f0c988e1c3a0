/** Keeps the tests of one command apart, so that what one has learned does not change the report of another. */
import { SecretRedactor } from '#runtime/inspection/redaction/redact'
import { getOutputRedactor, toSanitizedJson, withRedactor } from './filter.ts'

export class TestScope {
  /** It starts with the Secrets of the command's input, which all tests share. */
  private readonly redactor = new SecretRedactor(getOutputRedactor())

  /** Runs the test, or writes its report. */
  async run<T>(action: () => T | Promise<T>): Promise<T> {
    try {
      return await withRedactor(this.redactor, action)
    } catch (error) {
      // The error ends the command, and is printed outside the test.
      getOutputRedactor().merge(this.redactor.state)
      throw error
    }
  }

  /** Returns a filtered copy of the test's JSON data, for a document about several tests. */
  filter<T extends object>(data: T): T {
    return JSON.parse(withRedactor(this.redactor, () => toSanitizedJson(data)))
  }

  /** Returns a function that formats lines as a part of this test, wherever it is called. */
  bind<A>(format: (argument?: A) => readonly string[]): typeof format {
    return (argument) => withRedactor(this.redactor, () => format(argument))
  }
}

/** Writes documents whose parts have passed `TestScope.filter`, and must not be redacted by other rules again. */
export const writeCombinedOutput = (write: () => void): void => withRedactor(new SecretRedactor(), write)

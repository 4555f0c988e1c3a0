/** The tools of the simulated shell, by name. */
import { defineTool, type Tools } from './tool.ts'

export const SHELL_TOOLS: Tools = {
  true: defineTool({ options: {}, optionPosition: 'nowhere', run: () => 0 }),
  false: defineTool({ options: {}, optionPosition: 'nowhere', run: () => 1 }),
}

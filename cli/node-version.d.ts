export function findNodeProblem(): string | undefined

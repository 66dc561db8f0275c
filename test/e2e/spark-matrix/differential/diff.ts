/** Returns the lines that only one side has. A duplicated line appears once for each extra copy. */
export function diff(left: string[], right: string[], leftName: string, rightName: string): string[] {
  const rest = [...right];
  const onlyLeft = left.filter((fact) => {
    const index = rest.indexOf(fact);
    if (index >= 0) rest.splice(index, 1);
    return index < 0;
  });
  return [...onlyLeft.map((fact) => `${leftName}: ${fact}`), ...rest.map((fact) => `${rightName}: ${fact}`)];
}

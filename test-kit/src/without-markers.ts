/** The keys of a connection's database, sorted, without the markers that close the applications' transitions. */
export async function keysWithoutMarkers(redis: { keys(pattern: string): Promise<string[]> }): Promise<string[]> {
  return (await redis.keys('*')).filter((key) => !key.endsWith(':transition')).sort();
}

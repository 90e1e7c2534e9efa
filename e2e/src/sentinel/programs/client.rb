require 'redis'

$stdout.sync = true
redis = Redis.new(url: 'redis://mymaster', timeout: 3, sentinels: ARGV.map { |port| { host: '127.0.0.1', port: port.to_i } })
$stdin.each_line(chomp: true) do |key|
  redis.set(key, '1')
  puts "ok #{redis.info('server')['tcp_port']}"
rescue StandardError => e
  puts "error #{e}"
end

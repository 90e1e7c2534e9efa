# Sidekiq, which takes REDIS_URL from the environment. See library.ts.
exec 'sidekiq', '--require', File.expand_path(__FILE__) if ARGV == ['worker']
require 'sidekiq'
$stdout.sync = true

class Echo
  include Sidekiq::Worker

  def perform(job)
    print "ran #{job}\n"
  end
end

puts 'ready'
unless Sidekiq.server?
  $stdin.each_line(chomp: true) do |job|
    Echo.perform_async(job)
    puts "ok #{job}"
  rescue StandardError => e
    puts "failed #{job} #{e.inspect}"
  end
end

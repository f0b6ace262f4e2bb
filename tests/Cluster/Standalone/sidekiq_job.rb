# The job that Sidekiq's worker loads. As a program, it queues one job for each number on its input.
require 'sidekiq'

class FinishJob
  include Sidekiq::Worker

  def perform(number)
    Sidekiq.redis { |redis| redis.set("sidekiq:#{number}", number) }
  end
end

if __FILE__ == $PROGRAM_NAME
  $stdout.sync = true
  $stdin.each_line do |line|
    FinishJob.perform_async(line.to_i)
    puts 'queued'
  rescue Redis::BaseConnectionError
    puts 'disconnected'
  end
end

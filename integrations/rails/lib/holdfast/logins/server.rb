# frozen_string_literal: true

module Holdfast
  module Logins
    # Sends the commands on login records, through the gem `redis`.
    class Server
      # Longer than a proxy waits for a leader, so that a failover is a delay and no error.
      TIMEOUT_S = 10
      # How a proxy of 0.10.0 refuses a newer command or option. It has then done nothing.
      OLD_PROXY_ERROR = /ERR (syntax error|unknown command)/
      # For this long after such a refusal, checks and endings take the older form at once.
      OLD_PROXY_S = 60

      # Opens no connection yet.
      def self.at(url)
        # Every command may be sent twice, so it is repeated if a restarting proxy has closed the connection.
        connect = -> { Redis.new(url:, timeout: TIMEOUT_S, reconnect_attempts: 1) }
        connect.call
        new(connect)
      rescue ArgumentError, URI::Error
        # The parser's message can quote the token.
        raise ConfigurationError, "Holdfast's URL must have the form redis://:TOKEN@HOST:PORT.", cause: nil
      end

      def initialize(connect)
        @connect = connect
        @idle = []
        @mutex = Mutex.new
        @old_proxy_until = 0
      end

      def create(records)
        older = records.map { |record| create_command(record) }
        newer = records.zip(older).map do |record, command|
          [*command, *record.state&.upcase, *option('ADDRESS', record.address)]
        end
        call_newer(newer, older)
      end

      # Whether all the records exist. Each check has a key, a user, a new TTL or nil, and an address or nil.
      def check(checks)
        older = checks.map { |key, user, ttl_ms| ['SESSION.CHECK', key, user, *option('PX', ttl_ms)] }
        newer = checks.zip(older).map { |(*, address), command| [*command, *option('ADDRESS', address)] }
        call_frequent(newer, older).all?(1)
      end

      def rename(key, new_key, user) = call('SESSION.RENAME', key, new_key, user) == 1
      def delete(key, reason) = call_frequent([['SESSION.END', key, *option('REASON', reason)]], [['DEL', key]]) == [1]
      def set?(key) = call('EXISTS', key) == 1
      def set(key) = call('SET', key, '1')

      def list(user, prefix)
        command = ['SESSION.LIST', user, 'PREFIX', prefix, 'WITHVALUES']
        call_newer([[*command, 'WITHSTATE', 'WITHADDRESSES']], [command]).first
      end

      def delete_user(user, prefix, reason, except = nil)
        command = ['SESSION.DELUSER', user, 'PREFIX', prefix, *option('EXCEPT', except)]
        call_frequent([[*command, *option('REASON', reason)]], [command]).first
      end

      def inspect = "#<#{self.class}>"

      private

      def create_command(record)
        command = ['SESSION.CREATE', record.key, record.user, record.value, 'PX', record.ttl_ms]
        command.push('LIFETIME', record.lifetime_ms) if record.lifetime_ms
        command.push('LIMIT', record.limit, 'PREFIX', record.limit_prefix) if record.limit
        command.push('AGENT', record.agent) if record.agent.present?
        command
      end

      def call(*command) = with_client { |client| client.call(*command) }

      def option(name, value) = value.to_s.empty? ? [] : [name, value.to_s]
      def now_s = Process.clock_gettime(Process::CLOCK_MONOTONIC)

      # Sends the `older` commands if the proxy does not know the `newer` ones.
      def call_newer(newer, older)
        with_client do |client|
          call_all(client, newer)
        rescue StandardError => e
          raise if newer == older || !OLD_PROXY_ERROR.match?(e.message.b)

          call_all(client, older).tap { @old_proxy_until = now_s + OLD_PROXY_S }
        end
      end

      def call_frequent(newer, older) = call_newer(now_s < @old_proxy_until ? older : newer, older)

      # Takes one round trip.
      def call_all(client, commands)
        return [client.call(*commands.first)] if commands.one?

        client.pipelined { |pipeline| commands.each { |command| pipeline.call(*command) } }
      end

      # A client serves one thread at a time, so there are as many as requests have used at once.
      def with_client
        client = @mutex.synchronize { @idle.pop } || @connect.call
        yield client
      rescue StandardError => e
        # A cluster client lets some errors of its own libraries through.
        raise explained(e), cause: nil
      ensure
        @mutex.synchronize { @idle.push(client) } if client
      end

      def explained(error)
        case error.message
        when /WRONGPASS|NOAUTH/
          ConfigurationError.new('Holdfast refused the token. Create one with `holdfast token create NAME ' \
                                 '--role app`, and put it into the URL: redis://:TOKEN@HOST:PORT.')
        when /NOPERM/
          ConfigurationError.new("Holdfast's token may not use the login records. It needs the role `app`, " \
                                 "and a scope that includes the URL's database and the configured prefix.")
        when /unknown command/i
          ConfigurationError.new('The server does not know SESSION.CREATE and SESSION.CHECK. Point the URL at ' \
                                 'Holdfast, and upgrade its nodes and proxies to 0.10.0 or later.')
        else
          ServerError.new("#{summary(error)} (#{error.class}: #{error.message.gsub(%r{//[^/@\s]*@}, '//')})")
        end
      end

      def summary(error)
        return 'Holdfast failed a command on a login record.' if error.is_a?(Redis::CommandError)

        'Holdfast cannot be reached. Check the URL, and that its proxy is running.'
      end
    end
  end
end

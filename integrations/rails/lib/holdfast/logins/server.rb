# frozen_string_literal: true

module Holdfast
  module Logins
    # Sends the commands on login records, through the gem `redis`.
    class Server
      # Longer than a proxy waits for a leader, so that a failover is a delay and no error.
      TIMEOUT_S = 10
      # After these replies, a record may have its new key, whose secret an error would lose.
      MAY_BE_RENAMED = /outcome unknown|repeat the command/
      # By name, because each version and kind of client defines only some of them.
      NETWORK_ERRORS = %w[Redis::BaseConnectionError Redis::Cluster::InitialSetupError Redis::Cluster::NodeMightBeDown
                          RedisClient::ConnectionError RedisClient::Cluster::InitialSetupError
                          RedisClient::Cluster::NodeMightBeDown OpenSSL::SSL::SSLError SocketError].freeze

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
      end

      def create(records) = call_all(records.map { |record| create_command(record) })

      # Whether each record exists. A check has a key, a user, a new TTL or nil, and an address or nil.
      def check(checks)
        commands = checks.map do |key, user, ttl_ms, address|
          ['SESSION.CHECK', key, user, *option('PX', ttl_ms), *option('ADDRESS', address)]
        end
        call_all(commands).map { |reply| reply == 1 }
      end

      def delete(key, reason) = call('SESSION.END', key, *option('REASON', reason)) == 1
      def abandon(chain) = call('SESSION.ABANDON', *chain.flatten)
      def set?(key) = call('EXISTS', key) == 1
      def set(key) = call('SET', key, now)
      def delete_user(user, prefix, reason) = call('SESSION.DELUSER', user, 'PREFIX', prefix, *option('REASON', reason))
      def devices(user, prefixes, callers) = call('SESSION.DEVICES', user, *scope(prefixes, callers))

      def end_device(user, id, prefixes, callers)
        call('SESSION.ENDDEVICE', user, id, *scope(prefixes, callers), 'REASON', 'other-device')
      end

      def end_others(user, prefixes, callers, renames, reason)
        options = [*scope(prefixes, callers), *repeated('RENAME', renames), *option('REASON', reason)]
        call('SESSION.ENDOTHERS', user, *options)
      rescue ServerError => e
        MAY_BE_RENAMED.match?(e.message) ? call('SESSION.ENDOTHERS', user, *options) : raise
      end

      def inspect = "#<#{self.class}>"

      private

      def create_command(record)
        command = ['SESSION.CREATE', record.key, record.user, record.value, 'PX', record.ttl_ms]
        command.push('LIFETIME', record.lifetime_ms) if record.lifetime_ms
        command.push('LIMIT', record.limit, 'PREFIX', record.limit_prefix) if record.limit
        command.push('AGENT', record.agent) if record.agent.present?
        [*command, *record.state&.upcase, *option('ADDRESS', record.address), *repeated('CALLER', record.callers)]
      end

      def call(*command) = with_client { |client| client.call(*command) }

      def now = Time.now.utc.strftime('%FT%TZ')
      def option(name, value) = value.to_s.empty? ? [] : [name, value.to_s]
      def repeated(name, values) = values.to_a.flat_map { |value| [name, *value] }
      def scope(prefixes, callers) = repeated('PREFIX', prefixes) + repeated('CALLER', callers)

      # Takes one round trip.
      def call_all(commands)
        return [call(*commands.first)] if commands.one?

        with_client { |client| client.pipelined { |pipeline| commands.each { |command| pipeline.call(*command) } } }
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
        message = error.message.scrub
        case message
        when /\ANOLOGIN/ then NotLoggedInError.new('This login has ended.')
        when /WRONGPASS|NOAUTH/
          ConfigurationError.new('Holdfast refused the token. Create one with `holdfast token create NAME ' \
                                 '--role app`, and put it into the URL: redis://:TOKEN@HOST:PORT.')
        when /NOPERM/
          ConfigurationError.new("Holdfast's token may not use the login records. It needs the role `app`, " \
                                 "and a scope that includes the URL's database and the configured prefix.")
        when /unknown command|ERR syntax error/i
          ConfigurationError.new('The server lacks a command on login records. Point the URL at Holdfast, and ' \
                                 'upgrade its nodes and proxies to 0.12.0 or later before you upgrade this gem.')
        else
          ServerError.new("#{summary(error)} (#{error.class}: #{message.gsub(%r{//[^/@\s]*@}, '//')})")
        end
      end

      def summary(error)
        is_network = error.class.ancestors.map(&:name).intersect?(NETWORK_ERRORS)
        return 'Holdfast failed a command on a login record.' unless is_network

        'Holdfast cannot be reached. Check the URL, and that its proxy is running.'
      end
    end
  end
end
